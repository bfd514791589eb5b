import Autodidact
import ImageFiles
import Images

/// The groups of images that are one picture: equal files, and copies in another size, quality or format.
struct ImageCopies {
    /// The first image of each image's group.
    private var leaders: [ImageID: ImageID] = [:]

    /// The most groups that an image is compared with, so that the time grows linearly with the number of images.
    private static let mostCompared = 20_000

    init(_ images: some Sequence<ImageID>) {
        let all = Set(images).sorted()
        var groups: [(hash: PerceptualHash, members: [ImageID])] = []
        for id in all {
            // Only an image of a rehearsed row can lack its hash, and storing the job reports that it is lost.
            guard let hash = try? ImageLooks.hash(of: id) else { continue }
            if let place = groups.suffix(Self.mostCompared).firstIndex(where: { $0.hash.isNearCopy(of: hash) }) {
                groups[place].members.append(id)
            } else {
                groups.append((hash, [id]))
            }
        }
        // A larger group is a pattern of the job, such as a form or the view of one camera, which new images follow too.
        for (_, members) in groups where members.count <= max(8, all.count / 20) {
            for id in members { leaders[id] = members[0] }
        }
    }

    /// A prompt with the first image of its group in place of each image.
    func canonical(_ prompt: String) -> String { prompt.replacingImages { (leaders[$0] ?? $0).mark } }
}
