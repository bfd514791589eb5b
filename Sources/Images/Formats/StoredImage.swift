/// The size and metadata that a file's headers state, before any rotation.
struct StoredImage: Sendable {
    /// A rectangle of the image with its own compressed data.
    struct Frame: Sendable {
        var left = 0
        var top = 0
        var width: Int
        var height: Int
        var data: ArraySlice<UInt8>
    }

    var width = 0
    var height = 0
    /// Empty if the file has none.
    var exif: ArraySlice<UInt8> = []
    /// Empty if the file has none.
    var xmp: ArraySlice<UInt8> = []
    /// The first frame of an animated WebP file, which lies within the image; nil for other files.
    var firstFrame: Frame?
}
