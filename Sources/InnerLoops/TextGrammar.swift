/// A byte-level context-free grammar for constrained decoding.
///
/// A grammar consists of parts, which are added one by one and may refer to each other or to themselves. Left recursion is not allowed: a
/// recursive part must consume a byte before it recurs.
public struct TextGrammar: Sendable, Hashable {
    /// A part of a grammar.
    public struct Part: Sendable, Hashable {
        fileprivate let index: Int
    }

    /// The production rule of a part.
    public enum Rule: Sendable, Hashable {
        /// These bytes.
        case text([UInt8])
        /// One byte from these ranges.
        case byte([ClosedRange<UInt8>])
        /// All parts in order; the empty text if there are none.
        case sequence([Part])
        /// One of the parts.
        case choice([Part])
        /// The part, repeated a number of times in the range; `Int.max` sets no limit.
        case repetition(Part, ClosedRange<Int>)
    }

    private var rules: [Rule] = []
    /// The start symbol.
    public var whole: Part

    /// Creates a grammar of the empty text; add parts, and set `whole` to one of them.
    public init() {
        whole = Part(index: 0)
        rules = [.sequence([])]
    }

    /// Adds a part.
    public mutating func add(_ rule: Rule) -> Part {
        let part = Part(index: rules.count)
        rules.append(.sequence([]))
        define(part, as: rule)
        return part
    }

    /// Adds a part that matches one literal text.
    public mutating func add(_ text: String) -> Part { add(.text(Array(text.utf8))) }

    /// Redefines an existing part, which lets other parts refer to it before its rule is known.
    public mutating func define(_ part: Part, as rule: Rule) {
        // A text rule must match at least one byte.
        rules[part.index] = rule == .text([]) ? .sequence([]) : rule
    }

    /// A parser state within a grammar; it is a value, so possible continuations can be tried on a copy.
    public struct Position: Sendable {
        /// A partly matched part, and how much of it is matched.
        private struct Step: Hashable {
            let part: Int
            var done = 0
        }

        private let rules: [Rule]
        /// The possible parse stacks; each ends with the part that matches the next byte, preceded by the parts that follow it.
        private var ways: Set<[Step]> = []
        /// Whether the text can end here.
        public private(set) var canEnd = false

        /// The beginning of a text.
        public init(in grammar: TextGrammar) {
            rules = grammar.rules
            open([Step(part: grammar.whole.index)])
        }

        /// Whether nothing can follow.
        public var isFull: Bool { ways.isEmpty }

        /// Whether a byte can follow.
        public func admits(_ byte: UInt8) -> Bool { ways.contains { writes($0, byte) } }

        /// Advances by a byte; returns false if the byte is not allowed, after which no byte is.
        public mutating func take(_ byte: UInt8) -> Bool {
            let before = ways
            (ways, canEnd) = ([], false)
            for var way in before where writes(way, byte) {
                guard var step = way.popLast() else { continue }
                step.done += 1
                if case .text(let bytes) = rules[step.part], step.done < bytes.count {
                    ways.insert(way + [step])
                } else {
                    open(way)
                }
            }
            return canEnd || !ways.isEmpty
        }

        /// The bytes that must follow, at most so many; only literal texts count.
        package func forcedText(limit: Int) -> [UInt8] {
            var position = self
            var text: [UInt8] = []
            while text.count < limit, !position.canEnd, let byte = position.onlyNextByte, position.take(byte) { text.append(byte) }
            return text
        }

        private var onlyNextByte: UInt8? {
            var only: UInt8?
            for way in ways {
                guard let step = way.last, case .text(let bytes) = rules[step.part], only ?? bytes[step.done] == bytes[step.done] else {
                    return nil
                }
                only = bytes[step.done]
            }
            return only
        }

        private func writes(_ way: [Step], _ byte: UInt8) -> Bool {
            guard let step = way.last else { return false }
            return switch rules[step.part] {
            case .text(let bytes): bytes[step.done] == byte
            case .byte(let ranges): ranges.contains { $0.contains(byte) }
            case .sequence, .choice, .repetition: false
            }
        }

        /// Expands a parse stack through composite parts into all stacks that end in a terminal.
        private mutating func open(_ way: [Step]) {
            var (waiting, seen) = ([way], Set<[Step]>())
            while var way = waiting.popLast() {
                guard seen.insert(way).inserted else { continue }
                guard let step = way.popLast() else {
                    canEnd = true
                    continue
                }
                switch rules[step.part] {
                case .text, .byte: ways.insert(way + [step])
                case .choice(let parts): waiting += parts.map { way + [Step(part: $0.index)] }
                case .sequence(let parts):
                    // The last part replaces its sequence on the stack, so that right recursion does not grow it.
                    if step.done + 1 < parts.count { way.append(Step(part: step.part, done: step.done + 1)) }
                    if step.done < parts.count { way.append(Step(part: parts[step.done].index)) }
                    waiting.append(way)
                case .repetition(let part, let counts):
                    if step.done >= counts.lowerBound { waiting.append(way) }
                    guard step.done < counts.upperBound else { continue }
                    // Without an upper limit, counting can stop at the lower bound.
                    let done = counts.upperBound == .max ? min(step.done + 1, counts.lowerBound) : step.done + 1
                    waiting.append(way + [Step(part: step.part, done: done), Step(part: part.index)])
                }
            }
        }
    }

    /// Whether the grammar matches this text.
    public func writes(_ text: String) -> Bool {
        var position = Position(in: self)
        return text.utf8.allSatisfy { position.take($0) } && position.canEnd
    }
}

/// A grammar constraint on the text of a response.
public struct TextConstraint: Sendable, Hashable {
    /// The grammar of the allowed text.
    public var grammar: TextGrammar
    /// The trigger text after which the grammar applies; nil if it applies to the whole response.
    ///
    /// After each occurrence of the trigger, the grammar applies until it is complete; all other text is unconstrained.
    public var opening: String?

    /// Creates a constraint from a grammar and an optional trigger.
    public init(_ grammar: TextGrammar, after opening: String? = nil) { (self.grammar, self.opening) = (grammar, opening) }
}
