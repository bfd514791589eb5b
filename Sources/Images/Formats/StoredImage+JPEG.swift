extension StoredImage {
    private enum Marker {
        static let startOfScan: UInt8 = 0xDA
        static let app1: UInt8 = 0xE1

        /// Three codes among those of the frames belong to tables and extensions.
        static func isStartOfFrame(_ code: UInt8) -> Bool { (0xC0...0xCF).contains(code) && ![0xC4, 0xC8, 0xCC].contains(code) }

        static func hasSegment(_ code: UInt8) -> Bool { code > 0x01 && !(0xD0...0xD9).contains(code) }
    }

    /// Reads the segments of a JPEG file up to its first scan (ITU-T T.81, annex B).
    init(jpeg file: ArraySlice<UInt8>) throws(ImageError) {
        self.init()
        let xmpSignature = "http://ns.adobe.com/xap/1.0/\0"
        var rest = file
        while true {
            // Decoders skip stray bytes before a marker, and any number of 0xFF may precede its code.
            rest = rest.drop { $0 != 0xFF }.drop { $0 == 0xFF }
            guard let code = rest.popFirst() else { throw .truncated(.jpeg) }
            if code == Marker.startOfScan { return }
            guard Marker.hasSegment(code) else { continue }
            guard let length = rest.bigEndian(2, at: 0), let segment = rest.field(length, at: 0)?.dropFirst(2) else {
                throw .truncated(.jpeg)
            }
            rest = rest.dropFirst(length)
            if Marker.isStartOfFrame(code) {
                (height, width) = (segment.bigEndian(2, at: 1) ?? 0, segment.bigEndian(2, at: 3) ?? 0)
            } else if code == Marker.app1 && segment.has("Exif\0\0") {
                exif += segment.dropFirst(6)
            } else if code == Marker.app1 && segment.has(xmpSignature) {
                xmp = segment.dropFirst(xmpSignature.utf8.count)
            }
        }
    }
}
