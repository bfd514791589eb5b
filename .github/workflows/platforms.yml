# Builds, tests and makes the wheel on every platform that the package supports.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  linux:
    name: Linux ${{ matrix.architecture }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: x86-64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      image: swift:6.3-bookworm
      # bubblewrap needs namespaces, and the sandbox's tests need a first process that reaps orphans.
      options: --privileged --init
    env:
      AUTODIDACT_WARNINGS_AS_ERRORS: "1"
    steps:
      - name: Prepare the system
        run: |
          apt-get update -qq
          apt-get install -y -qq bzip2 curl procps python3-venv
          sysctl -e -w kernel.apparmor_restrict_unprivileged_userns=0
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          # Scripts/compatibility reads released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Build and test
        run: Scripts/test
      - name: Make the wheel
        if: ${{ !cancelled() }}
        run: Scripts/wheel
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: wheel-linux-${{ matrix.architecture }}
          path: dist/*.whl
          if-no-files-found: error

  macos:
    name: macOS arm64
    runs-on: macos-15
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Prepare the system
        run: |
          brew install bash coreutils findutils gnu-sed grep jpeg-turbo libpng webp zstd
          for tool in coreutils findutils gnu-sed grep; do
            echo "$(brew --prefix "$tool")/libexec/gnubin" >>"$GITHUB_PATH"
          done
          # The image's default Xcode is older than Swift 6.2.
          xcode=$(printf '%s\n' /Applications/Xcode_26*.app | sort -V | tail -n 1)
          sudo xcode-select --switch "$xcode"
          swift --version
      - name: Build
        run: Scripts/build --build-tests
      # Scripts/test also needs Linux's sandbox, emulators and packages. Each target gets a process, since some cannot share one.
      - name: Test
        run: |
          failed=()
          for folder in Tests/*Tests; do
            swift test -c release --skip-build --filter "^${folder#Tests/}\\." || failed+=("$folder")
          done
          if ((${#failed[@]} > 0)); then
            echo "error: tests failed in ${failed[*]}" >&2
            exit 1
          fi
      - name: Make the wheel
        if: ${{ !cancelled() }}
        run: Scripts/wheel
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: wheel-macos-arm64
          path: dist/*.whl
          if-no-files-found: error
