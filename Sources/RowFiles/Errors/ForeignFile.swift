import Texts

/// An unsupported file format, recognised by a file's first bytes.
public enum ForeignFile: Sendable, Hashable, CaseIterable {
    /// An Excel workbook of 2007 or later in a format other than .xlsx, such as .xlsb.
    case workbook
    /// An OpenDocument spreadsheet, or an Excel workbook from before 2007.
    case spreadsheet
    case zip
    case tar
    case bzip2
    case xz
    case zstandard
    /// An Arrow file, as Hugging Face's datasets library stores them.
    case arrow
    case yaml
    /// An HTML page that was downloaded in place of the file that it shows.
    case webPage
    /// A Git LFS pointer.
    case pointer

    /// Recognises the format of a file; nil if it may hold rows that can be read.
    package init?(_ bytes: [UInt8]) {
        func begins(_ mark: [UInt8], at place: Int = 0) -> Bool { bytes.dropFirst(place).starts(with: mark) }
        func begins(_ mark: String, at place: Int = 0) -> Bool { begins(Array(mark.utf8), at: place) }
        let start = String(decoding: bytes.prefix(64).drop { $0.isSpace || $0 > 0x7F }, as: UTF8.self).lowercased()
        if begins("PK\u{3}\u{4}") {
            // An archive ends in the names of its members; the first member of a spreadsheet is its MIME type.
            let names = String(decoding: bytes.prefix(4_096) + bytes.suffix(1 << 16), as: UTF8.self)
            self = names.contains("xl/workbook") ? .workbook : names.contains("opendocument.spreadsheet") ? .spreadsheet : .zip
        } else if begins([0xD0, 0xCF, 0x11, 0xE0]) {
            self = .spreadsheet
        } else if begins("ustar", at: 257) {
            self = .tar
        } else if begins("BZh") {
            self = .bzip2
        } else if begins([0xFD] + Array("7zXZ".utf8)) {
            self = .xz
        } else if begins([0x28, 0xB5, 0x2F, 0xFD]) {
            self = .zstandard
        } else if begins("ARROW1") || begins([0xFF, 0xFF, 0xFF, 0xFF]) {
            self = .arrow
        } else if start.hasPrefix("<!doctype html") || start.hasPrefix("<html") {
            self = .webPage
        } else if start.hasPrefix("version https://git-lfs") {
            self = .pointer
        } else if Self.isYAML(String(decoding: bytes.prefix(1_024), as: UTF8.self)) {
            self = .yaml
        } else {
            return nil
        }
    }

    /// Whether a text begins with a list of mappings, or with a name for one.
    private static func isYAML(_ start: String) -> Bool {
        let lines = start.split(whereSeparator: \.isNewline).map(String.init).filter { line in
            !line.hasPrefix("#") && !line.hasPrefix("---") && !line.withoutOuterSpace.isEmpty
        }
        guard let first = lines.first else { return false }
        let isMapping = /\s*- *["']?[A-Za-z_][\w .-]*["']?:( .*)?/
        return first.wholeMatch(of: isMapping) != nil
            || first.wholeMatch(of: /[A-Za-z_]\w*:\s*/) != nil && lines.count > 1 && lines[1].wholeMatch(of: isMapping) != nil
    }

    /// The format's name, to follow `is` in a message.
    var name: String {
        switch self {
        case .workbook: "an Excel workbook"
        case .spreadsheet: "a spreadsheet"
        case .zip: "a zip archive"
        case .tar: "a tar archive"
        case .bzip2: "compressed by bzip2"
        case .xz: "compressed by xz"
        case .zstandard: "compressed by zstd"
        case .arrow: "an Arrow file"
        case .yaml: "YAML"
        case .webPage: "a web page and not the file that it shows"
        case .pointer: "a pointer of Git LFS and not the file that it points to"
        }
    }

    /// The remedy, with a shell command if there is one.
    func remedy(for file: String) -> String {
        let quoted = FileCommand.quoted(file)
        func into(_ target: String) -> String { FileCommand.quoted(target) }
        let unpacked = FileCommand.target(of: file, without: [".bz2", ".xz", ".zst"], ending: "")
        return switch self {
        case .workbook, .spreadsheet: "save it as CSV there, or convert it: soffice --headless --convert-to csv \(quoted)"
        case .zip: "unpack it, and name the file that was in it: python3 -m zipfile -e \(quoted) ."
        case .tar: "unpack it, and name the file that was in it: tar -xf \(quoted)"
        case .bzip2: "unpack it: bzip2 -dc \(quoted) > \(into(unpacked))"
        case .xz: "unpack it: xz -dc \(quoted) > \(into(unpacked))"
        case .zstandard: "unpack it: zstd -dc \(quoted) > \(into(unpacked))"
        case .arrow:
            "convert it: \(FileCommand.python(Self.arrowTable)) \(quoted) "
                + into(FileCommand.target(of: file, without: [".arrow", ".feather"], ending: ".parquet"))
        case .yaml:
            "convert it: \(FileCommand.python(Self.documents)) \(quoted) > "
                + into(FileCommand.target(of: file, without: [".yaml", ".yml"], ending: ".json"))
        case .webPage: "download the file itself: on the hub its address has 'resolve' for 'blob', on GitHub 'raw'"
        case .pointer: "download the file itself, or have Git LFS fetch it"
        }
    }

    /// Writes YAML as JSON, numbers and words such as `yes` as they are written; needs PyYAML.
    private static let documents = """
        import json, sys, yaml; s = yaml.SafeLoader; \
        [s.add_constructor("tag:yaml.org,2002:" + t, lambda l, n: n.value) for t in ("int", "float", "bool", "timestamp")]; \
        d = list(yaml.load_all(open(sys.argv[1], "rb"), s)); print(json.dumps(d[0] if len(d) == 1 else d))
        """

    private static let arrowTable = """
        import sys, pyarrow as a, pyarrow.parquet as p; f = a.memory_map(sys.argv[1]); \
        r = a.ipc.open_file if f.read(6) == b"ARROW1" else a.ipc.open_stream; f.seek(0); p.write_table(r(f).read_all(), sys.argv[2])
        """
}

/// A compressed or binary file format that is supported.
public enum PackedKind: Sendable, Hashable {
    case gzip
    case parquet
    case workbook
}
