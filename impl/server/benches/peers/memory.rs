//! The memory of `quorated` while its values are rewritten and grow.
//!
//! Each pass writes to random keys, so a few values of every earlier size survive. An allocator that gives each size
//! its own pages cannot reuse the space around them, and needs far more memory here than on a tree of equal values.

use crate::cluster::Cluster;
use crate::protocol::{Request, VALUE};
use crate::system::System;
use crate::table::{self, number};
use anyhow::Result;

struct Growth {
    keys: usize,
    passes: usize,
    /// The values of each pass are larger by this many bytes.
    step_bytes: usize,
}

const LARGE: Growth = Growth { keys: 4_000, passes: 8, step_bytes: 1_000 };

/// These values begin among the blocks that the server gives to mimalloc, and outgrow them.
const TINY: Growth = Growth { keys: 50_000, passes: 16, step_bytes: 30 };

const ROWS: [&str; 4] =
    ["memory of an empty server", "values after the last pass", "memory after the last pass", "peak memory"];

const IN_FLIGHT: usize = 200;

fn path(key: usize) -> String {
    format!("/key-{key:04}")
}

/// Returns the table.
pub(crate) async fn run(is_smoke_test: bool) -> Result<String> {
    let mut lines = vec![vec!["quorated, MB".to_owned()]];
    lines.extend(ROWS.map(|label| vec![label.to_owned()]));

    for mut growth in [LARGE, TINY] {
        if is_smoke_test {
            growth.keys = 40;
        }

        let Growth { keys, passes, step_bytes } = growth;
        let [keys, first, last] = [keys, step_bytes, passes * step_bytes].map(|count| number(count as f64));
        lines[0].push(format!("{keys} values that grow from {first} to {last} bytes"));
        for (line, mb) in lines[1..].iter_mut().zip(measure(growth).await?) {
            line.push(number(mb));
        }
    }
    Ok(table::render(&lines))
}

/// Returns the figures for [`ROWS`].
async fn measure(Growth { keys, passes, step_bytes }: Growth) -> Result<[f64; 4]> {
    let cluster = Cluster::start(System::Quorated).await?;
    let mut session = cluster.connect(0).await?;
    let idle_mb = cluster.resident_mb()?;
    session.run(Request::Create, (0..keys).map(path), IN_FLIGHT).await?;

    let mut random = fastrand::Rng::with_seed(0);
    let mut sizes = vec![VALUE.len(); keys];
    for pass in 1..=passes {
        let bytes = pass * step_bytes;
        let chosen = Vec::from_iter((0..keys).map(|_| random.usize(..keys)));
        for key in &chosen {
            sizes[*key] = bytes;
        }
        session.run(Request::WriteLarge(bytes), chosen.into_iter().map(path), IN_FLIGHT).await?;
    }
    cluster.wait_until_idle().await?;

    let values_mb = sizes.iter().sum::<usize>() as f64 / 1e6;
    Ok([idle_mb, values_mb, cluster.resident_mb()?, cluster.peak_mb()?])
}
