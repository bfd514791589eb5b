// swift-tools-version: 6.2

import PackageDescription

let package = Package(
    name: "answer",
    platforms: [.macOS(.v15)],
    dependencies: [
        // In a package of your own: .package(url: "URL of this repository", branch: "main")
        .package(name: "autodidact", path: "../..")
    ],
    targets: [.executableTarget(name: "answer", dependencies: [.product(name: "AutodidactRuntime", package: "autodidact")])]
)
