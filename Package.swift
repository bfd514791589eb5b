// swift-tools-version: 6.2
// Targets are in dependency order: each imports only targets above it.

import PackageDescription

/// One language mode and one set of checks for every target.
///
/// Warnings become errors where CI asks for it.
let checks: [SwiftSetting] =
    [
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("InternalImportsByDefault"),
        .strictMemorySafety(),
    ] + (Context.environment["AUTODIDACT_WARNINGS_AS_ERRORS"] == "1" ? [.treatAllWarnings(as: .error)] : [])

/// For targets in which profiles show that the program spends its time; docs/developers/dependencies.md has the measurements.
///
/// Users, packages and tests get the same program, so it is built for `@testable import`. Line tables are enough for backtraces, and
/// they and the omitted verifier of LLVM shorten the build. Since tools version 6.2, SwiftPM accepts such flags in a dependency.
let optimised: [SwiftSetting] =
    checks + [
        .unsafeFlags(
            ["-enable-testing", "-Xfrontend", "-gline-tables-only", "-Xfrontend", "-disable-llvm-verify"], .when(configuration: .release))
    ]

/// For all other targets: without optimisation, and in one pass, they compile in a quarter of the time.
let quick: [SwiftSetting] = optimised + [.unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))]

let argumentParser = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")
let bigInt = Target.Dependency.product(name: "BigInt", package: "BigInt")
let httpTypes = Target.Dependency.product(name: "HTTPTypes", package: "swift-http-types")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let metrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let nio = ["NIOCore", "NIOHTTP1", "NIOPosix"].map { Target.Dependency.product(name: $0, package: "swift-nio") }
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let subprocess = Target.Dependency.product(name: "Subprocess", package: "swift-subprocess")
let yams = Target.Dependency.product(name: "Yams", package: "Yams")

let package = Package(
    name: "autodidact",
    platforms: [.macOS(.v15)],
    products: [
        .executable(name: "autodidact", targets: ["AutodidactCLI"]),
        // All that concerns language models. The modules at the start of the list appear in the interfaces of the others.
        .library(
            name: "Autodidact",
            targets: [
                "Randomness", "Tensors", "LanguageModel", "Answers", "RowFiles", "InnerLoops", "Autodidact", "TaskLibrary", "Systems",
                "Recipes", "Studies", "Backends", "Embeddings", "Remote", "Sandbox", "Queries", "RunStore", "Reports", "Observability",
                "Serving", "AutodidactRuntime", "Composition", "Improvement", "BaseModels", "Benchmarks", "Learning",
            ]),
        // Models and tasks by name, runs, `improve` and exports; no server, and so no SwiftNIO.
        .library(name: "AutodidactTraining", targets: ["AutodidactCore", "Composition", "Improvement"]),
        // Opens an exported model and answers with it; no store, sandbox, network or training method.
        .library(name: "AutodidactRuntime", targets: ["AutodidactRuntime"]),
        // The loop on this machine, by one import.
        .library(name: "AutodidactCore", targets: ["AutodidactCore"]),
        // Denoisers, controllers and learners of tables; none of the other libraries depends on these targets.
        .library(name: "AutodidactNumbers", targets: ["Networks", "NumberSystems", "NumberComposition"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.11.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/attaswift/BigInt", from: "6.0.1"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.0"),
    ],
    targets: [
        .target(name: "CKernels"),
        .target(name: "COpenBLAS"),
        .target(name: "CDigest"),
        .target(name: "CSystemCurl"),
        .target(name: "CSeedling"),
        .target(name: "CSystemZlib"),
        .target(name: "CSystemZstd"),
        .target(name: "CSystemImages"),
        .target(name: "CPixels"),
        .systemLibrary(name: "CSystemSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
        .target(name: "CSQLiteMemory", dependencies: ["CSystemSQLite"]),
        .target(name: "Platform", swiftSettings: optimised),
        .target(name: "SQLiteAccess", dependencies: ["CSystemSQLite"], swiftSettings: optimised),
        .target(name: "Randomness", swiftSettings: optimised),
        .target(name: "Texts", swiftSettings: optimised),
        .target(name: "Images", dependencies: ["CPixels", "CSystemImages", "CSystemZlib", "Texts"], swiftSettings: optimised),
        .target(name: "Tensors", dependencies: ["CKernels", "COpenBLAS", "Platform", "Randomness"], swiftSettings: optimised),
        .target(
            name: "LanguageModel", dependencies: ["CSeedling", "Platform", "Tensors", "Randomness", "Texts"], swiftSettings: optimised),
        .target(name: "Answers", dependencies: ["Texts", bigInt], swiftSettings: optimised),
        .target(name: "InnerLoops", dependencies: ["CDigest", "Randomness", "Texts"], swiftSettings: optimised),
        .target(name: "Autodidact", dependencies: ["InnerLoops", "Randomness", "Texts"], swiftSettings: quick),
        .target(name: "ImageFiles", dependencies: ["Autodidact", "Images", "Texts"], swiftSettings: optimised),
        .target(
            name: "RowFiles", dependencies: ["CSystemZlib", "CSystemZstd", "Answers", "Autodidact", "ImageFiles", "Images", "Texts"],
            swiftSettings: optimised),
        .target(name: "Documents", dependencies: ["Autodidact", "ImageFiles", "RowFiles", "Texts", yams], swiftSettings: optimised),
        .target(name: "TableWriting", dependencies: ["RowFiles", "Texts"], swiftSettings: optimised),
        .target(
            name: "TaskLibrary", dependencies: ["Answers", "RowFiles", "Autodidact", "ImageFiles", "Images", "Randomness", "Texts"],
            swiftSettings: optimised),
        .target(name: "Simulations", dependencies: ["Randomness"], swiftSettings: optimised),
        .target(name: "Systems", dependencies: ["Autodidact", "Randomness", "Simulations", "TaskLibrary", "Texts"], swiftSettings: quick),
        // The names under which programs import the systems.
        .target(name: "Recipes", dependencies: ["Systems"], swiftSettings: quick),
        .target(name: "Studies", dependencies: ["Systems"], swiftSettings: quick),
        .target(
            name: "Backends", dependencies: ["Autodidact", "LanguageModel", "Tensors", "Randomness", "Texts"], swiftSettings: optimised),
        .target(name: "Embeddings", dependencies: ["Autodidact", "Images", "LanguageModel", "Tensors", "Texts"], swiftSettings: optimised),
        .target(
            name: "Predictors",
            dependencies: ["Autodidact", "Embeddings", "Images", "LanguageModel", "Randomness", "TaskLibrary", "Tensors", "Texts"],
            swiftSettings: optimised),
        .target(
            name: "AutodidactRuntime",
            dependencies: ["Autodidact", "Backends", "LanguageModel", "Predictors", "Randomness", "TaskLibrary", "Tensors", "Texts"],
            swiftSettings: quick),
        .target(
            name: "Remote",
            dependencies: [
                "CSystemCurl", "Autodidact", "Backends", "LanguageModel", "Randomness", "Texts", subprocess,
            ],
            swiftSettings: quick
        ),
        .target(name: "Sandbox", dependencies: ["Autodidact", "ImageFiles", "Platform", "Texts", subprocess], swiftSettings: quick),
        .target(name: "Queries", dependencies: ["CSQLiteMemory", "CSystemSQLite", "Autodidact", "Texts"], swiftSettings: quick),
        .target(name: "RunStore", dependencies: ["SQLiteAccess", "Autodidact", "Platform", "Texts"], swiftSettings: quick),
        .target(
            name: "AutodidactCore",
            dependencies: ["Autodidact", "Backends", "LanguageModel", "Randomness", "Recipes", "RunStore", "TaskLibrary"],
            swiftSettings: quick
        ),
        .target(name: "Reports", dependencies: ["Autodidact", "Systems", "TaskLibrary", "Texts"], swiftSettings: quick),
        .target(name: "Observability", dependencies: ["Autodidact", "Texts", logging, metrics], swiftSettings: quick),
        .target(name: "WebServer", dependencies: [httpTypes] + nio, swiftSettings: quick),
        .target(
            name: "Serving", dependencies: ["Autodidact", "ImageFiles", "Randomness", "Texts", "WebServer", httpTypes, logging],
            resources: [
                "watch.html", "watch.css", "watch.js", "audience.js", "changes.js", "connection.js", "controls.js", "elements.js",
                "fallback.js",
                "entries.js", "learning.js", "memory.js", "plot.js", "questions.js", "requests.js", "scans.js", "transfer.js", "trial.js",
            ].map { .embedInCode("Watching/Resources/\($0)") },
            swiftSettings: quick
        ),
        .target(
            name: "Composition",
            dependencies: [
                "Autodidact", "AutodidactRuntime", "Backends", "Documents", "Embeddings", "Images", "LanguageModel", "Observability",
                "Platform", "Predictors", "Queries", "Randomness", "Remote", "Reports", "RunStore", "Sandbox", "Systems", "TaskLibrary",
                "Tensors", "Texts",
            ],
            swiftSettings: quick
        ),
        .target(
            name: "Improvement",
            dependencies: [
                "Autodidact", "AutodidactRuntime", "Backends", "Composition", "LanguageModel", "Observability", "Platform", "Predictors",
                "Queries", "Randomness", "Remote", "Reports", "RunStore", "Systems", "TableWriting", "TaskLibrary", "Tensors", "Texts",
            ],
            swiftSettings: quick
        ),
        .target(
            name: "Benchmarks",
            dependencies: [
                "Autodidact", "Backends", "Composition", "LanguageModel", "Randomness", "Reports", "Sandbox", "Tensors", "Texts",
            ],
            swiftSettings: quick
        ),
        .target(
            name: "BaseModels",
            dependencies: [
                "Autodidact", "Backends", "Composition", "LanguageModel", "Randomness", "Reports", "RunStore", "TaskLibrary", "Tensors",
                "Texts",
            ],
            swiftSettings: quick
        ),
        .target(
            name: "Learning",
            dependencies: [
                "Autodidact", "Backends", "Composition", "Embeddings", "Improvement", "LanguageModel", "Platform", "Predictors", "Remote",
                "Reports", "RunStore", "Serving", "Systems", "TaskLibrary", "Tensors", "Texts", logging, subprocess,
            ],
            swiftSettings: quick
        ),
        .target(name: "Networks", dependencies: ["Randomness", "Tensors"], swiftSettings: optimised),
        .target(
            name: "NumberSystems",
            dependencies: ["Autodidact", "Networks", "Randomness", "RowFiles", "Simulations", "Systems", "Tensors", "Texts"],
            swiftSettings: optimised
        ),
        .target(
            name: "NumberComposition",
            dependencies: [
                "Autodidact", "Composition", "Networks", "NumberSystems", "Randomness", "Reports", "RowFiles", "RunStore", "Sandbox",
                "Systems", "Texts",
            ],
            swiftSettings: quick
        ),
        .executableTarget(
            name: "AutodidactCLI",
            dependencies: [
                "Autodidact", "Backends", "BaseModels", "Benchmarks", "Composition", "Improvement", "LanguageModel", "Learning",
                "NumberComposition", "NumberSystems", "Observability", "Remote", "Reports", "RunStore", "Sandbox", "Serving", "Systems",
                "TaskLibrary", "Tensors", "Texts", argumentParser, logging,
            ],
            swiftSettings: quick
        ),

        .target(
            name: "TestSupport", dependencies: ["Autodidact", "Images", "Platform", "Randomness", "WebServer", httpTypes],
            path: "Tests/TestSupport", swiftSettings: optimised
        ),
        .target(name: "CSimulatedFiles", path: "Tests/CSimulatedFiles", linkerSettings: [.linkedLibrary("sqlite3")]),
        .target(
            name: "SimulatedWorld", dependencies: ["Autodidact", "CSimulatedFiles", "Randomness", "RunStore", "TestSupport"],
            path: "Tests/SimulatedWorld", swiftSettings: optimised
        ),
        // What `Scripts/simulate` runs.
        .executableTarget(name: "simulate", dependencies: ["SimulatedWorld"], path: "Tests/Simulate", swiftSettings: quick),
        .testTarget(name: "PlatformTests", dependencies: ["Platform"], swiftSettings: quick),
        .testTarget(name: "SQLiteAccessTests", dependencies: ["SQLiteAccess"], swiftSettings: quick),
        .testTarget(name: "RandomnessTests", dependencies: ["Randomness"], swiftSettings: quick),
        .testTarget(name: "TextsTests", dependencies: ["Texts"], swiftSettings: quick),
        .testTarget(name: "ImagesTests", dependencies: ["Images"], exclude: ["Fixtures", "make_fixtures.py"], swiftSettings: quick),
        .testTarget(
            name: "TensorsTests", dependencies: ["Tensors", "CKernels", "COpenBLAS", "Platform", "Randomness"], swiftSettings: optimised),
        .testTarget(
            name: "LanguageModelTests", dependencies: ["LanguageModel", "Tensors", "Randomness", "TestSupport", "Texts"],
            exclude: ["Tokenizer/Fixtures"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "ParityTests", dependencies: ["Autodidact", "Embeddings", "Images", "LanguageModel", "Tensors", "Randomness"],
            exclude: ["Fixtures"], swiftSettings: quick
        ),
        .testTarget(
            name: "AutodidactTests", dependencies: ["Autodidact", "CDigest", "Randomness", "TestSupport", "Texts"], swiftSettings: quick),
        .testTarget(
            name: "AnswersTests", dependencies: ["Answers", "Randomness", bigInt], exclude: ["Mathematics/Pairs"], swiftSettings: quick
        ),
        .testTarget(name: "DocumentsTests", dependencies: ["Documents", "RowFiles", "Texts"], swiftSettings: quick),
        .testTarget(name: "TableWritingTests", dependencies: ["TableWriting", "RowFiles", "Texts"], swiftSettings: quick),
        .testTarget(
            name: "TaskLibraryTests",
            dependencies: ["TaskLibrary", "Answers", "RowFiles", "Autodidact", "Images", "Randomness", "TestSupport", "Texts"],
            exclude: ["TaskFiles/Responses", "Tables/Fixtures", "Tables/make-fixtures.py"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "RecipesTests", dependencies: ["Systems", "TaskLibrary", "Autodidact", "Randomness", "TestSupport", "Texts"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "StudiesTests", dependencies: ["Systems", "Autodidact", "Randomness", "Simulations", "TaskLibrary", "TestSupport"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "BackendsTests",
            dependencies: [
                "Backends", "Autodidact", "LanguageModel", "Tensors", "Randomness", "Remote", "Serving", "TaskLibrary", "TestSupport",
                "Texts",
            ],
            swiftSettings: quick
        ),
        .testTarget(
            name: "RemoteTests",
            dependencies: [
                "Remote", "Autodidact", "Backends", "Composition", "Embeddings", "Improvement", "LanguageModel", "Platform", "Randomness",
                "Reports", "RunStore", "Systems", "TaskLibrary", "Tensors", "TestSupport", "Texts", "WebServer", httpTypes, subprocess,
            ],
            swiftSettings: quick
        ),
        // What `Scripts/skyrl-tx` proves; skipped without a service.
        .testTarget(
            name: "SkyRLTests",
            dependencies: ["Remote", "Autodidact", "Backends", "LanguageModel", "Randomness", "Systems", "TaskLibrary", "TestSupport"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "SandboxTests", dependencies: ["Sandbox", "Autodidact", "Platform", "Randomness", "TaskLibrary", "TestSupport"],
            exclude: ["Programs"], swiftSettings: quick
        ),
        .testTarget(
            name: "EmbeddingsTests", dependencies: ["Embeddings", "Autodidact", "LanguageModel", "Randomness", "Tensors", "Texts"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "PredictorsTests",
            dependencies: ["Predictors", "Autodidact", "Embeddings", "Images", "Randomness", "TaskLibrary", "Tensors", "TestSupport"],
            swiftSettings: quick),
        .testTarget(name: "QueriesTests", dependencies: ["Queries", "Autodidact"], swiftSettings: quick),
        .testTarget(
            name: "RunStoreTests", dependencies: ["RunStore", "Autodidact", "Platform", "Randomness", "SQLiteAccess", "TestSupport"],
            exclude: ["Fixtures"],
            swiftSettings: quick
        ),
        .testTarget(
            name: "SimulationTests", dependencies: ["SimulatedWorld", "Autodidact", "Randomness", "RunStore", "TestSupport"],
            swiftSettings: quick
        ),
        .testTarget(name: "ReportsTests", dependencies: ["Reports", "Autodidact", "NumberSystems", "Systems"], swiftSettings: quick),
        .testTarget(
            name: "ImprovementTests",
            dependencies: [
                "Improvement", "Autodidact", "AutodidactRuntime", "Backends", "Benchmarks", "Predictors", "LanguageModel", "Systems",
                "Composition",
                "Learning", "Randomness", "Remote", "Reports", "RunStore", "SQLiteAccess", "Serving", "TaskLibrary", "Tensors",
                "TestSupport", "WebServer", httpTypes,
            ],
            exclude: ["Fixtures"], swiftSettings: quick
        ),
        .testTarget(
            name: "BaseModelsTests",
            dependencies: [
                "BaseModels", "Autodidact", "Backends", "Composition", "LanguageModel", "Randomness", "TaskLibrary", "Tensors",
                "TestSupport",
            ],
            swiftSettings: quick
        ),
        .testTarget(
            name: "LearningTests",
            dependencies: [
                "Learning", "Autodidact", "Composition", "Embeddings", "Improvement", "Randomness", "Reports", "RunStore", "Serving",
                "TaskLibrary", "Tensors", "TestSupport", "Texts", "WebServer", httpTypes,
            ],
            swiftSettings: quick
        ),
        .testTarget(
            name: "NumberSystemsTests",
            dependencies: [
                "NumberSystems", "Autodidact", "Networks", "Randomness", "Simulations", "Systems", "Tensors",
            ],
            exclude: ["Fixtures"], swiftSettings: quick
        ),
        .testTarget(name: "ObservabilityTests", dependencies: ["Observability", "Autodidact", logging, metrics], swiftSettings: quick),
        .testTarget(
            name: "WebServerTests", dependencies: ["WebServer", "TestSupport", httpTypes, nioEmbedded] + nio, swiftSettings: quick),
        .testTarget(
            name: "ServingTests",
            dependencies: ["Serving", "Autodidact", "Randomness", "TestSupport", "Texts", "WebServer", httpTypes, logging],
            swiftSettings: quick
        ),
        .testTarget(
            name: "FuzzTests",
            dependencies: [
                "Documents", "Embeddings", "Images", "Predictors", "RowFiles",
                "AutodidactCLI", "Autodidact", "Backends", "BaseModels", "Composition", "LanguageModel", "Queries", "Randomness", "Remote",
                "Reports",
                "RunStore", "SQLiteAccess", "Sandbox", "Serving", "Systems", "TaskLibrary", "Tensors", "TestSupport", "Texts", "WebServer",
                httpTypes, logging,
            ],
            swiftSettings: quick
        ),
        .testTarget(
            name: "CommandTests",
            dependencies: [
                "AutodidactCLI", "Autodidact", "Backends", "Composition", "LanguageModel", "NumberSystems", "Platform", "Remote", "Reports",
                "RunStore", "Systems", "TaskLibrary", "Tensors", "TestSupport", "Texts", argumentParser, subprocess,
            ],
            exclude: ["Fixtures"], swiftSettings: quick
        ),
    ],
    swiftLanguageModes: [.v6]
)
