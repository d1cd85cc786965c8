name: Run .ci/run

on:
  workflow_call:
    inputs:
      deep:
        description: Run the deep gate instead of the fast one
        type: boolean
      resume:
        description: Skip the steps that passed in the previous job
        type: boolean
    outputs:
      unfinished:
        description: Whether the deep gate ran out of time without a failure
        value: ${{ jobs.run.outputs.unfinished }}

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.deep && 360 || 120 }}
    # .ci/run installs Debian's packages as root. The init process reaps the servers that tests kill.
    container:
      image: rust:1.100-bookworm
      options: --init --shm-size=2g
    defaults:
      run:
        shell: bash
    outputs:
      unfinished: ${{ steps.deep.outputs.unfinished }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build an earlier release.
          persist-credentials: false

      # Debian's Node is too old for the explorer's tools.
      - uses: actions/setup-node@v5
        with:
          node-version: 26

      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none

      - name: Set up git and Rust
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt llvm-tools

      # The deep gate shows that a build from nothing works.
      - uses: Swatinem/rust-cache@v2
        if: ${{ !inputs.deep }}

      - name: Restore the record of passed steps
        if: inputs.resume
        uses: actions/download-artifact@v5
        with:
          name: gate
          path: target/quorate

      - name: Fast gate
        if: ${{ !inputs.deep }}
        run: .ci/run

      - name: Deep gate
        id: deep
        if: inputs.deep
        env:
          IS_LAST_JOB: ${{ inputs.resume }}
        run: |
          log=$RUNNER_TEMP/deep.log
          status=0
          timeout 340m .ci/run --deep 2>&1 | tee "$log" || status=$?

          # Only a timeout is handed on: a failed step must not get a second chance.
          if [ "$status" = 124 ] && [ "$IS_LAST_JOB" != true ] && ! grep -q '^FAILED' "$log"; then
            echo unfinished=true >>"$GITHUB_OUTPUT"
            exit 0
          fi
          exit "$status"

      - name: Keep the logs, traces and fuzzers' inputs
        if: failure() || inputs.deep
        uses: actions/upload-artifact@v4
        with:
          name: ${{ inputs.resume && 'gate-resumed' || 'gate' }}
          overwrite: true
          path: |
            target/quorate/gate
            target/quorate/traces
            target/quorate/fuzz
