//! Runs checked sans-IO machines on real sockets, files and clocks.
