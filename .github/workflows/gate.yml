name: Gate

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  fast:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    uses: ./.github/workflows/run.yml

  macos:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: Swatinem/rust-cache@v2
      - run: cargo run --locked
      - run: cargo test --locked
      - run: cargo check --locked --workspace --all-targets

  deny:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: "1.100"
          arguments: --workspace --locked
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: "1.100"
          manifest-path: checks/tla/Cargo.toml
          arguments: --locked

  # The deep gate may outlast GitHub's limit of six hours for a job, so a second job can resume it.
  deep:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    uses: ./.github/workflows/run.yml
    with:
      deep: true

  deep-resumed:
    needs: deep
    if: needs.deep.outputs.unfinished == 'true'
    uses: ./.github/workflows/run.yml
    with:
      deep: true
      resume: true
