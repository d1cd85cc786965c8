//! The memory of `quorated` while its values are rewritten and grow.
//!
//! Each pass writes to random keys, so a few values of every earlier size survive. An allocator that gives each size
//! its own pages cannot reuse the space around them, and needs far more memory here than on a tree of equal values.

use crate::cluster::Cluster;
use crate::protocol::{Request, VALUE};
use crate::system::System;
use crate::table::{self, number};
use anyhow::Result;

const PASSES: usize = 8;

/// The values of each pass are larger by this many bytes.
const GROWTH_BYTES: usize = 1000;

const IN_FLIGHT: usize = 200;

fn path(key: usize) -> String {
    format!("/key-{key:04}")
}

/// Returns the table.
pub(crate) async fn run(keys: usize) -> Result<String> {
    let cluster = Cluster::start(System::Quorated).await?;
    let mut session = cluster.connect(0).await?;
    let idle_mb = cluster.resident_mb()?;
    session.run(Request::Create, (0..keys).map(path), IN_FLIGHT).await?;

    let mut random = fastrand::Rng::with_seed(0);
    let mut sizes = vec![VALUE.len(); keys];
    for pass in 1..=PASSES {
        let bytes = pass * GROWTH_BYTES;
        let chosen = Vec::from_iter((0..keys).map(|_| random.usize(..keys)));
        for key in &chosen {
            sizes[*key] = bytes;
        }
        session.run(Request::WriteLarge(bytes), chosen.into_iter().map(path), IN_FLIGHT).await?;
    }
    cluster.wait_until_idle().await?;

    let rows = [
        ("memory of an empty server", idle_mb),
        ("values after the last pass", sizes.iter().sum::<usize>() as f64 / 1e6),
        ("memory after the last pass", cluster.resident_mb()?),
        ("peak memory", cluster.peak_mb()?),
    ];
    let mut lines = vec![vec![format!("quorated, {} growing values", number(keys as f64)), "MB".to_owned()]];
    for (label, mb) in rows {
        lines.push(vec![label.to_owned(), number(mb)]);
    }
    Ok(table::render(&lines))
}
