/// A statement of a template.
indirect enum JinjaStatement: Sendable {
    case text(TracedText)
    case output(JinjaExpression, line: Int)
    case condition([JinjaBranch], otherwise: [JinjaStatement])
    case loop(JinjaLoopNode, line: Int)
    case assignment(JinjaTarget, JinjaExpression, line: Int)
    /// `{% set x %}…{% endset %}`, perhaps with filters; without a target it is `{% filter … %}`.
    case capture(JinjaTarget?, filters: [JinjaFilter], body: [JinjaStatement], line: Int)
    case macro(JinjaMacro)
    /// A scope of its own, with names that are set in it: `{% with %}`, and `{% generation %}`, which transformers runs as a function.
    case scope([(name: String, value: JinjaExpression)], body: [JinjaStatement], line: Int)
    case breakLoop
    case continueLoop
}

/// One `if` or `elif`.
struct JinjaBranch: Sendable {
    let test: JinjaExpression
    let body: [JinjaStatement]
    let line: Int
}

struct JinjaLoopNode: Sendable {
    let target: JinjaTarget
    let items: JinjaExpression
    let test: JinjaExpression?
    let body: [JinjaStatement]
    let otherwise: [JinjaStatement]
}

/// The target of an assignment.
enum JinjaTarget: Sendable {
    case name(String)
    case names([String])
    case attribute(of: String, String)
}

struct JinjaMacro: Sendable {
    let name: String
    let parameters: [(name: String, standard: JinjaExpression?)]
    let body: [JinjaStatement]
}

struct JinjaFilter: Sendable {
    let name: String
    let arguments: JinjaCall
}

/// The arguments of a call.
struct JinjaCall: Sendable {
    var positional: [JinjaExpression] = []
    var named: [(name: String, value: JinjaExpression)] = []
    /// `*list` and `**mapping`, whose parts are handed over one by one.
    var list: JinjaExpression?
    var mapping: JinjaExpression?
}

indirect enum JinjaExpression: Sendable {
    case text(TracedText)
    case integer(Int)
    case number(Double)
    case bool(Bool)
    case none
    case name(String)
    case list([JinjaExpression], isTuple: Bool)
    case mapping([(key: JinjaExpression, value: JinjaExpression)])
    case not(JinjaExpression)
    case sign(isMinus: Bool, JinjaExpression)
    /// Operators of one precedence from left to right, as many as there are: nesting them would make a long sum deep.
    case arithmetic(JinjaExpression, [(operation: JinjaOperation, operand: JinjaExpression)])
    case all([JinjaExpression])
    case any([JinjaExpression])
    case comparison(JinjaExpression, [(relation: JinjaComparison, operand: JinjaExpression)])
    /// `a ~ b`.
    case joined([JinjaExpression])
    case choice(test: JinjaExpression, JinjaExpression, otherwise: JinjaExpression?)
    case attribute(JinjaExpression, String)
    case item(JinjaExpression, JinjaExpression)
    case slice(JinjaExpression, start: JinjaExpression?, end: JinjaExpression?, step: JinjaExpression?)
    case call(JinjaExpression, JinjaCall)
    case filter(JinjaExpression, JinjaFilter)
    case test(JinjaExpression, JinjaFilter)
}

enum JinjaOperation: String, Sendable {
    case add = "+"
    case subtract = "-"
    case multiply = "*"
    case divide = "/"
    case floorDivide = "//"
    case remainder = "%"
    case power = "**"
}

enum JinjaComparison: String, Sendable {
    case equal = "=="
    case unequal = "!="
    case less = "<"
    case lessOrEqual = "<="
    case greater = ">"
    case greaterOrEqual = ">="
    case isIn = "in"
    case isNotIn = "not in"
}
