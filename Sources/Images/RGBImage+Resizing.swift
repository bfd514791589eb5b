extension RGBImage {
    /// Returns the image at another size, with the same values as `resize` of Pillow 13.
    package func resized(width: Int, height: Int, filter: ResamplingFilter) -> RGBImage {
        resized(width: width, height: height, filter: filter, centerCrop: (width, height))
    }

    /// Resizes the image and crops its centre, computing only the pixels that are kept.
    ///
    /// Time and memory therefore stay small if the shorter side of a very narrow image is enlarged.
    package func resized(width: Int, height: Int, filter: ResamplingFilter, centerCrop crop: (width: Int, height: Int)) -> RGBImage {
        precondition(min(width, height, crop.width, crop.height) > 0, "a size of \(width) × \(height), cropped to \(crop)")
        if (width, height) == (self.width, self.height) { return centerCropped(width: crop.width, height: crop.height) }
        let (left, top) = (Self.start(ofCentral: crop.width, in: width), Self.start(ofCentral: crop.height, in: height))
        let columns = (left..<left + crop.width).clamped(to: 0..<width)
        let rows = (top..<top + crop.height).clamped(to: 0..<height)
        let horizontal = ResamplingWeights(filter, from: self.width, to: width, keeping: columns)
        let vertical = ResamplingWeights(filter, from: self.height, to: height, keeping: rows)
        // Each pass rounds, so their order matters. Pillow begins vertically if the height shrinks by more than twice as much as the width.
        let kept =
            if self.height - height > max(0, 2 * (self.width - width)) {
                horizontal.resampleHorizontally(vertical.resampleVertically(self), rows: 0..<rows.count)
            } else {
                vertical.resampleVertically(horizontal.resampleHorizontally(self, rows: vertical.inputs), top: vertical.inputs.lowerBound)
            }
        return kept.cropped(left: min(left, 0), top: min(top, 0), width: crop.width, height: crop.height)
    }

    /// Returns the image with the same proportions and no side longer than `side` pixels; a small image is not enlarged.
    package func thumbnail(side: Int) -> RGBImage {
        let longer = max(width, height)
        guard longer > side else { return self }
        func scaled(_ length: Int) -> Int { max(1, (length * side + longer / 2) / longer) }
        return resized(width: scaled(width), height: scaled(height), filter: .bicubic)
    }
}
