import Texts

/// Shell commands that convert a file to a supported format, for error messages.
enum FileCommand {
    /// An argument, quoted for a shell.
    static func quoted(_ word: String) -> String { word.shown.shellWord }

    /// A program without single quotes, for a shell.
    static func python(_ program: String) -> String { "python3 -c '\(program)'" }

    /// A name for the converted file that differs from the original's; `endings` are the extensions to remove.
    static func target(of file: String, without endings: [String], ending: String) -> String {
        let old = endings.first { file.lowercased().hasSuffix($0) && file.count > $0.count } ?? ""
        let target = file.dropLast(old.count) + ending
        return target == file ? file + ".new" + ending : String(target)
    }

    /// Converts text from another encoding to UTF-8, dropping invalid bytes.
    static func inUTF8(_ file: String, from code: String) -> String {
        "iconv -c -f \(code) -t UTF-8 \(quoted(file)) > \(quoted(target(of: file, without: [], ending: ".utf8")))"
    }

    /// Removes the bytes that are not valid UTF-8.
    static func withoutDamage(_ file: String) -> String {
        "iconv -c -f UTF-8 -t UTF-8 \(quoted(file)) > \(quoted(target(of: file, without: [], ending: ".utf8")))"
    }

    /// Adds a header to a table.
    static func named(_ file: String, _ names: [String], separator: String) -> String {
        // A tab would not be seen.
        let isTab = separator == "\t"
        return "(\(isTab ? "printf" : "echo") \(quoted(names.joined(separator: isTab ? "\\t" : separator) + (isTab ? "\\n" : ""))); "
            + "cat \(quoted(file))) > "
            + quoted(target(of: file, without: [".csv"], ending: ".named.csv"))
    }

    /// The argument of Python's JSON parser that preserves each number's spelling, as a float or else as text.
    private static let exactly = "parse_float=lambda t: float(t) if repr(float(t)) == t else t"

    /// Writes one of several lists of rows.
    static func list(_ name: String, of file: String) -> String {
        // A name with points leads through several objects, unless it is one's own.
        python(
            "import json, sys, functools as f; n, v = sys.argv[1], json.load(sys.stdin.buffer, \(exactly)); "
                + "json.dump(f.reduce(dict.get, [n] if n in v else n.split(\".\"), v), sys.stdout)")
            + " \(quoted(name)) < \(quoted(file)) > \(quoted(target(of: file, without: [".json"], ending: ".\(name).json")))"
    }

    /// Replaces answers that are zero-based indices by letters; nil if no short program can read this layout.
    static func lettered(_ file: String, field: String, layout: RowLayout) -> String? {
        let rows: String
        switch layout {
        case .lines: rows = "(json.loads(l, \(exactly)) for l in sys.stdin if l.strip())"
        case .array: rows = "json.load(sys.stdin, \(exactly))"
        case .delimited(let separator):
            rows = "csv.DictReader(sys.stdin, delimiter=chr(\(separator)))"
        case .other: return nil
        }
        let letter = #"chr(65 + int(r[sys.argv[1]]))"#
        let target = target(of: file, without: [".jsonl", ".json", ".csv"], ending: ".letters.jsonl")
        return python("import csv, json, sys; [print(json.dumps({**r, sys.argv[1]: \(letter)})) for r in \(rows)]")
            + " \(quoted(field)) < \(quoted(file)) > \(quoted(target))"
    }

    /// Removes the thousands separator from numbers such as `1.250`; with `','` as the last argument in place of `''`, they become
    /// decimals.
    static func withoutPoints(_ file: String, separator: UInt8) -> String {
        let cell = #"re.sub(r"^(\s*[-+]?\d+)\.(\d{3}\s*)$", r"\1" + sys.argv[1] + r"\2", c)"#
        return python(
            "import csv, re, sys; d = chr(\(separator)); "
                + "csv.writer(sys.stdout, delimiter=d).writerows([\(cell) for c in r] for r in csv.reader(sys.stdin, delimiter=d))")
            + " '' < \(quoted(file)) > \(quoted(target(of: file, without: [".csv"], ending: ".numbers.csv")))"
    }

    /// Writes a Parquet file in its plainest form.
    static func plainParquet(_ file: String) -> String {
        python(#"import sys, pyarrow.parquet as p; p.write_table(p.read_table(sys.argv[1]), sys.argv[2], compression="none")"#)
            + " \(quoted(file)) \(quoted(target(of: file, without: [".parquet"], ending: ".plain.parquet")))"
    }
}
