package import Autodidact
import Foundation
import ImageFiles
package import RowFiles
package import Texts

/// The reader of the images in a file's rows: in columns, and among the content parts of messages.
///
/// It checks that each image decodes, and lists its place in the catalogue. A cell then holds the marks of its images, and a part the
/// reference to its image.
package struct RowImages: Sendable {
    /// The columns that may be read as images.
    package struct Choice: Sendable {
        /// The columns that are known to hold images.
        var known: [String] = []
        /// Whether further columns are recognised by their content.
        var recognises = true
        /// The only columns that are read; nil for all.
        var prompt: [String]?
        /// The columns that are never read.
        var answers: [String] = []

        /// The choice among the columns that the user has named.
        ///
        /// - Parameter learned: The columns of the job that a model has learned, which gets images only if it had some.
        package init(_ fields: RowFields, learned: JobColumns? = nil) {
            func names(_ option: String) -> [String] { ([option] + option.components(separatedBy: ",")).map(JobColumns.key) }
            known = learned?.images ?? []
            recognises = learned == nil || learned?.images != nil
            prompt = fields.prompt.map(names)
            answers = fields.answer.map(names) ?? []
        }

        /// The choice of exactly a job's columns of images.
        package init(only columns: JobColumns) { (known, recognises) = (columns.images ?? [], false) }

        fileprivate func admits(_ column: String) -> Bool {
            prompt?.contains(JobColumns.key(column)) ?? !answers.contains(JobColumns.key(column))
        }
    }

    /// A row with its images.
    package struct Row: Sendable {
        package fileprivate(set) var members: [String: JSONNode]
        /// The images that stay in memory; none unless the rows do.
        package fileprivate(set) var attachments: [ImageAttachment] = []
    }

    /// The columns of images.
    package private(set) var columns: [String] = []
    /// The columns that name images, of which none was found, each with its first name.
    private(set) var unfound: [(column: String, cell: ImageCell)] = []
    /// The columns with paths of images that are left out, since the rows are a job of text without them.
    private(set) var unasked: [String] = []
    private let choice: Choice
    private let paths: ImagePaths
    private let isInMemory: Bool

    /// The most rows by which columns are recognised.
    private static let mostExamined = 200

    /// Finds the columns of images.
    ///
    /// - Parameter file: The path of the rows, from which the paths of images count; nil for rows in memory.
    package init(among rows: [[String: JSONNode]], of file: String?, choice: Choice) {
        (self.choice, paths, isInMemory) = (choice, ImagePaths(of: file), file == nil)
        let sample = rows.evenlySpaced(atMost: Self.mostExamined)
        let known = Set(choice.known.map(JobColumns.key))
        let names = Set(sample.flatMap(\.keys))
        let keys = Set(names.map(JobColumns.key))
        // Programs for earlier releases rely on such rows being learned from their text alone.
        let isJobOfText =
            choice.prompt == nil && known.isEmpty && !keys.isDisjoint(with: JobColumns.promptNames)
            && (!choice.answers.isEmpty || !keys.isDisjoint(with: JobColumns.answerNames))
        for name in names.sorted() where choice.admits(name) {
            if known.contains(JobColumns.key(name)) {
                columns.append(name)
                continue
            }
            guard choice.recognises else { continue }
            let cells = sample.compactMap { $0[name] }.map { ImageCell.all(in: $0, isCertain: false) }.filter { $0 != [] }
            let images = cells.compactMap(\.self)
            guard let first = images.first?.first, 10 * images.count >= 9 * cells.count else { continue }
            let exists = images.joined().contains { image in
                if case .path(let path) = image { paths.file(named: path) != nil } else { image.name == nil }
            }
            if !exists {
                unfound.append((name, first))
            } else if isJobOfText && first.name != nil && !JobColumns.promptNames.contains(JobColumns.key(name)) {
                unasked.append(name)
            } else {
                columns.append(name)
            }
        }
    }

    /// Whether a row with this JSON needs `read`.
    func concerns(_ json: ArraySlice<UInt8>) -> Bool { !columns.isEmpty || Data(json).range(of: Data("image".utf8)) != nil }

    /// Whether the rows have a column of images, or one of them has a message with an image.
    func arePresent(in rows: [[String: JSONNode]]) -> Bool {
        var isFound = !columns.isEmpty
        for (name, value) in rows.joined() where !isFound && holdsMessages(name) {
            _ = Self.replacingImageParts(in: value) { _ in
                isFound = true
                return .null
            }
        }
        return isFound
    }

    /// Reads the images of a row.
    package func read(_ members: [String: JSONNode]) throws(RowImageFault) -> Row {
        var row = Row(members: members)
        // Chats for transformers have placeholders in their messages, and the images in a column.
        let listed = ["images", "image"].first { members[$0] != nil }
        var waiting: ArraySlice<ImageCell>?
        for (field, value) in members.sorted(by: { $0.key < $1.key }) where holdsMessages(field) {
            let changed = try Self.replacingImageParts(in: value) { part throws(RowImageFault) in
                var cell = part.source.flatMap { ImageCell($0, isCertain: true) }
                if part.source == nil {
                    waiting = waiting ?? (listed.flatMap { members[$0] }.flatMap { ImageCell.all(in: $0, isCertain: true) } ?? [])[...]
                    cell = waiting?.popFirst()
                }
                guard let cell else {
                    throw RowImageFault(
                        field: field, ImageFault("a part of type 'image' has no image", remedy: "list one for each such part in 'images'"))
                }
                let id = try image(cell, field: field, keptIn: &row.attachments)
                return .object(["type": .string("image_url"), "image_url": .object(["url": .string(id.reference)])])
            }
            if let changed { row.members[field] = changed }
        }
        if let listed, let waiting {
            guard waiting.isEmpty else {
                throw RowImageFault(
                    field: listed, ImageFault("the messages have too few parts of type 'image'", remedy: "give each image such a part"))
            }
            row.members[listed] = nil
        }
        for column in columns {
            guard let value = row.members[column] else { continue }
            guard let cells = ImageCell.all(in: value, isCertain: true) else {
                throw RowImageFault(
                    field: column, ImageFault("it holds \(value.name)", remedy: "give the path or the data URL of an image"))
            }
            var marks = ""
            for cell in cells { marks += try image(cell, field: column, keptIn: &row.attachments).mark }
            row.members[column] = marks.isEmpty ? .null : .string(marks)
        }
        return row
    }

    /// The fault of a column that names images, if a model would get those names in place of the images.
    func refusal(ofPrompt columns: [String]) -> TaskFileFault? {
        guard let (column, cell) = unfound.first(where: { columns.map(JobColumns.key).contains(JobColumns.key($0.column)) }) else {
            return nil
        }
        return RowImageFault(field: column, name: cell.name, Self.absence(of: cell)).fault
    }

    private func holdsMessages(_ field: String) -> Bool {
        choice.admits(field) && !columns.contains(field) && !JobColumns.answerNames.contains(JobColumns.key(field))
    }

    private func image(_ cell: ImageCell, field: String, keptIn attachments: inout [ImageAttachment]) throws(RowImageFault) -> ImageID {
        do throws(ImageFault) {
            let found: (id: ImageID, bytes: [UInt8]?)
            switch cell {
            case .reference(let id): found = (id, nil)
            case .address: throw Self.absence(of: cell)
            case .path(let name):
                guard let path = paths.file(named: name) else { throw Self.absence(of: cell) }
                let file = try ImageFile(path).register()
                found = (file.id, file.bytes)
            case .embedded(let text):
                let bytes = try ImagePart.bytes(embeddedIn: text)
                if isInMemory { attachments.append(ImageAttachment(bytes)) }
                found = (isInMemory ? attachments[attachments.count - 1].id : try ImageSpool.shared.add(bytes), bytes)
            }
            // A program that answers for months must not collect the hashes of all its images.
            if isInMemory, let bytes = found.bytes {
                try ImageLooks.decoded(bytes)
            } else {
                try ImageLooks.hash(of: found.id, bytes: found.bytes)
            }
            return found.id
        } catch {
            throw RowImageFault(field: field, name: cell.name, error)
        }
    }

    private static func absence(of cell: ImageCell) -> ImageFault {
        if case .address = cell { return ImageFault("addresses are not fetched", remedy: "download the image, and give its path") }
        return ImageFault("there is no such file", remedy: "correct the path, which counts from the folder of the rows")
    }

    /// Replaces the image parts of all messages within a value, which may be spelled in a text; nil if there are none.
    private static func replacingImageParts<Failure>(
        in value: JSONNode, isContent: Bool = false, with replacement: (ImagePart) throws(Failure) -> JSONNode
    ) throws(Failure) -> JSONNode? {
        switch value {
        case .string(let text):
            guard !isContent, text.utf8.first == UInt8(ascii: "[") || text.utf8.first == UInt8(ascii: "{"),
                case let spelled = value.spelled,
                spelled != value
            else { return nil }
            return try replacingImageParts(in: spelled, with: replacement)
        case .array(var elements):
            var hasChanged = false
            for (index, element) in elements.enumerated() {
                guard let changed = try replacingImageParts(in: element, isContent: isContent, with: replacement) else { continue }
                (elements[index], hasChanged) = (changed, true)
            }
            return hasChanged ? .array(elements) : nil
        case .object(var members):
            if isContent, let part = ImagePart(value) { return try replacement(part) }
            var hasChanged = false
            for (name, member) in members.sorted(by: { $0.key < $1.key }) {
                let isInner = (isContent || value.isMessage) && ["content", "parts"].contains(name)
                guard isInner || !isContent && !value.isMessage,
                    let changed = try replacingImageParts(in: member, isContent: isInner, with: replacement)
                else { continue }
                (members[name], hasChanged) = (changed, true)
            }
            return hasChanged ? .object(members) : nil
        case .null, .bool, .number: return nil
        }
    }
}

/// The fault of an image in a row.
package struct RowImageFault: Error {
    /// The fault with the field and the remedy.
    package let fault: TaskFileFault
    /// Whether the machine is at fault, so that other rows fail alike.
    let isOfMachine: Bool

    /// - Parameter name: The image's path or address.
    fileprivate init(field: String, name: String? = nil, _ cause: ImageFault) {
        let image = name.map { "'\(String($0.suffix(80)).shown)': " } ?? ""
        fault = .unconvertible(reason: "field '\(field.shown)' cannot be used: \(image)\(cause)")
        isOfMachine = cause.isOfMachine
    }
}

extension RowFile {
    /// Whether a sample of the rows shows images, which only the reader of jobs reads.
    package func showsImages(fields: RowFields) -> Bool {
        // A row that cannot be read is reported when all are read.
        let sample = rows.evenlySpaced(atMost: 1_000).compactMap { try? $0.members() }
        return RowImages(among: sample, of: name, choice: RowImages.Choice(fields)).arePresent(in: sample)
    }
}
