import Autodidact
import Foundation
import Platform
import Texts

/// The file of a verifier's program, with its content's hash at the beginning of the work.
///
/// Of a script the hash is the script's, not its interpreter's: it is the script that judges. Files that either loads are not hashed.
struct CommandProgram: Sendable {
    /// As the user gave it.
    let path: String
    /// Absolute.
    let place: String
    /// SHA-256 of the file, in hexadecimal.
    let digest: String
    /// Whether the system executes the file; otherwise an interpreter only reads it.
    private let isExecuted: Bool

    /// The program at a path, absolute or from the working folder.
    ///
    /// - Parameter search: The folders in which `env` looks for interpreters, as in `PATH`.
    /// - Throws: `CommandVerifierError` if there is no runnable program, with all the causes.
    init(_ path: String, search: String = "/usr/bin:/bin") throws(CommandVerifierError) {
        self.path = path
        place = URL(fileURLWithPath: path).standardizedFileURL.path
        try ExecutableCheck(of: path, at: place).check(search: search)
        isExecuted = true
        digest = try Self.digest(of: path, at: place, isExecuted: true)
    }

    /// The Python file at a path.
    init(python path: String, search: String) throws(CommandVerifierError) {
        self.path = path
        place = URL(fileURLWithPath: path).standardizedFileURL.path
        isExecuted = false
        digest = try Self.digest(of: path, at: place, isExecuted: false)
        if ExecutableCheck.missing("/usr/bin/env python3", search: search) != nil { throw .noPython(path: path) }
    }

    /// Reads the file again.
    ///
    /// - Throws: `VerifierError` if the program has changed.
    func confirm() throws(VerifierError) {
        let now: String
        do throws(CommandVerifierError) {
            now = try Self.digest(of: path, at: place, isExecuted: isExecuted)
        } catch {
            throw .lost(path: path, began: digest, reason: error.description)
        }
        if now != digest { throw .changed(path: path, began: digest, now: now) }
    }

    /// The hash of the program's file, once it is known to be one.
    private static func digest(of path: String, at place: String, isExecuted: Bool) throws(CommandVerifierError) -> String {
        guard try ExecutableCheck(of: path, at: place).isExecutable || !isExecuted else { throw .notExecutable(path: path) }
        do {
            let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: place))
            defer { try? file.close() }  // nothing was written that closing could lose
            // In pieces, because a program may be large; not mapped, because one that is cut short meanwhile would end us.
            return try ContentHash.hexadecimal(ofPieces: { try file.read(upToCount: piece).map { [UInt8]($0) } })
        } catch {
            throw .unreadable(path: path, reason: error.localizedDescription)
        }
    }

    /// How many bytes are read at a time.
    private static let piece = 1 << 20
}

/// The properties that decide whether the system can execute a file: its permissions and its shebang line.
private struct ExecutableCheck {
    let path: String
    let isExecutable: Bool
    /// Whether any user may execute it, even if this one may not.
    let hasExecuteBit: Bool
    let bytes: [UInt8]

    /// More than the system reads of a first line.
    private static let looked = 512
    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    init(of path: String, at place: String) throws(CommandVerifierError) {
        self.path = path
        guard FileManager.default.fileExists(atPath: place) else { throw .missing(path: path) }
        let url = URL(fileURLWithPath: place), attributes: [FileAttributeKey: Any]
        do {
            attributes = try FileManager.default.attributesOfItem(atPath: url.resolvingSymlinksInPath().path)
        } catch {
            throw .unreadable(path: path, reason: error.localizedDescription)
        }
        guard attributes[.type] as? FileAttributeType == .typeRegular else { throw .notAFile(path: path) }
        isExecutable = FileManager.default.isExecutableFile(atPath: place)
        hasExecuteBit = (attributes[.posixPermissions] as? Int ?? 0) & 0o111 != 0
        do {
            let file = try FileHandle(forReadingFrom: url)
            defer { try? file.close() }  // nothing was written that closing could lose
            bytes = [UInt8](try file.read(upToCount: Self.looked) ?? Data())
        } catch {
            throw .unreadable(path: path, reason: error.localizedDescription)
        }
    }

    /// Refuses a file that the system would not execute, with one command that fixes all the causes that it can.
    func check(search: String = "/usr/bin:/bin") throws(CommandVerifierError) {
        if !isExecutable && hasExecuteBit { throw .forbidden(path: path) }
        let chmod = "chmod +x \(path.shellWord)"
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            let (old, new) = (path.shellWord, (path + ".new").shellWord)
            throw .unfit(
                path: path, causes: ["is saved in UTF-16, which no interpreter reads"],
                command: "iconv -f UTF-16 -t UTF-8 \(old) | tr -d '\\r' > \(new) && mv \(new) \(old) && \(chmod)")
        }
        // Programs of every system have a zero byte near their beginning, scripts have none.
        let isScript = !bytes.prefix(64).contains(0)
        var causes: [String] = [], edits: [String] = [], interpreter: String?
        if isScript {
            let isMarked = bytes.starts(with: Self.byteOrderMark)
            let line = bytes.dropFirst(isMarked ? 3 : 0).prefix { $0 != UInt8(ascii: "\n") }
            if isMarked {
                causes.append("begins with a byte order mark, which hides its #! line from the system")
                edits.append("1s/^\\xEF\\xBB\\xBF//")
            }
            if line.last == UInt8(ascii: "\r") {
                causes.append("has Windows line endings (CRLF), which the system takes for a part of its interpreter's name")
                edits.append("s/\\r$//")
            }
            let first = String(decoding: line, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
            if first.hasPrefix("#!") {
                interpreter = String(first.dropFirst(2)).trimmingCharacters(in: .whitespaces)
                if let interpreter, Self.needsSplitting(interpreter) {
                    causes.append("gives env more than one argument, which needs env -S")
                    edits.append("1s/env /env -S /")
                }
            } else if causes.isEmpty, isExecutable, Self.interpreter(for: path) == nil || bytes.isEmpty {
                throw .notAProgram(path: path)
            } else if let usual = Self.interpreter(for: path), !bytes.isEmpty {
                causes.append("has no #! line that names its interpreter")
                edits.append("1i #!/usr/bin/env \(usual)")
            }
        }
        if causes.isEmpty && !isExecutable { throw .notExecutable(path: path) }
        guard causes.isEmpty else {
            // The edits are in the dialect of GNU sed.
            let sed = OperatingSystem.current == .macOS ? "brew install gnu-sed && gsed" : "sed"
            let edit = "\(sed) -i" + edits.map { " -e '\($0)'" }.joined() + " " + path.shellWord
            throw .unfit(
                path: path, causes: causes + (isExecutable ? [] : ["is not executable"]),
                command: edit + (isExecutable ? "" : " && " + chmod))
        }
        if let interpreter, let missing = Self.missing(interpreter, search: search) {
            throw .interpreterMissing(path: path, interpreter: missing)
        }
    }

    /// The program that runs scripts with the ending of a path's name; nil for other endings.
    private static func interpreter(for path: String) -> String? {
        ["py": "python3", "sh": "bash", "bash": "bash", "js": "node", "mjs": "node", "rb": "ruby", "pl": "perl"][
            URL(fileURLWithPath: path).pathExtension.lowercased()]
    }

    private static func words(_ line: String) -> [Substring] { line.split(whereSeparator: \.isWhitespace) }

    /// Whether `env` would get several arguments as one name.
    private static func needsSplitting(_ line: String) -> Bool {
        let words = words(line)
        return words.count > 2 && words[0].hasSuffix("/env") && !words[1].hasPrefix("-") && !words[1].contains("=")
    }

    /// The interpreter of a shebang line if it is not installed; nil if it is, or if options of `env` leave open which it is.
    static func missing(_ line: String, search: String = "/usr/bin:/bin") -> String? {
        let words = words(line)
        guard let first = words.first.map(String.init) else { return "" }
        let files = FileManager.default
        guard files.isExecutableFile(atPath: first) else { return first }
        guard first.hasSuffix("/env"), let named = words.dropFirst().first(where: { $0 != "-S" }).map(String.init) else { return nil }
        if named.hasPrefix("-") || named.contains("=") { return nil }
        let places = named.contains("/") ? [named] : search.split(separator: ":").map { "\($0)/\(named)" }
        return places.contains(where: files.isExecutableFile) ? nil : named
    }
}
