//! A page of metrics in Prometheus's text format.
//!
//! The programs keep their own counters, and copy them into a [`Page`] at each scrape.

use prometheus::TextEncoder;
use prometheus::proto::{self, LabelPair, Metric, MetricFamily, MetricType};

/// The content type of an encoded page.
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The metrics of one scrape.
pub struct Page {
    prefix: &'static str,
    families: Vec<MetricFamily>,
}

impl Page {
    /// An empty page. Each name on it begins with `prefix` and an underscore, unless `prefix` is empty.
    pub fn new(prefix: &'static str) -> Page {
        Page { prefix, families: Vec::new() }
    }

    /// Adds a family of counters if the name ends in `_total`, and of gauges otherwise.
    pub fn scalars(&mut self, name: &str, help: &str) -> Scalars<'_> {
        let kind = if name.ends_with("_total") { MetricType::COUNTER } else { MetricType::GAUGE };
        Scalars { family: self.add_family(name, kind, help) }
    }

    /// Adds a family of histograms of durations. `bounds_us` are the upper bounds of their buckets.
    pub fn histograms<'a>(&'a mut self, name: &str, help: &str, bounds_us: &'a [u64]) -> Histograms<'a> {
        Histograms { family: self.add_family(name, MetricType::HISTOGRAM, help), bounds_us }
    }

    /// Adds a summary without quantiles.
    pub fn summary(&mut self, name: &str, help: &str, count: u64, sum: f64) {
        let mut summary = proto::Summary::default();
        summary.set_sample_count(count);
        summary.set_sample_sum(sum);

        let mut metric = Metric::default();
        metric.set_summary(summary);
        self.add_family(name, MetricType::SUMMARY, help).mut_metric().push(metric);
    }

    fn add_family(&mut self, name: &str, kind: MetricType, help: &str) -> &mut MetricFamily {
        let mut family = MetricFamily::default();
        family.set_name(if self.prefix.is_empty() {
            name.to_owned()
        } else {
            format!("{}_{name}", self.prefix)
        });
        family.set_field_type(kind);
        family.set_help(help.to_owned());
        self.families.push_mut(family)
    }

    /// The text of the page. Families without samples are left out.
    pub fn encode(mut self) -> String {
        self.families.retain(|family| !family.get_metric().is_empty());
        TextEncoder::new().encode_to_string(&self.families).expect("each family has a name and a sample")
    }
}

/// A family of counters or gauges.
pub struct Scalars<'a> {
    family: &'a mut MetricFamily,
}

impl Scalars<'_> {
    /// Adds a sample. A label is a name and a value.
    pub fn add(&mut self, labels: &[(&str, &str)], value: u64) {
        self.add_float(labels, value as f64);
    }

    /// Like [`Scalars::add`], for a value with a fraction.
    pub fn add_float(&mut self, labels: &[(&str, &str)], value: f64) {
        let mut metric = labelled_metric(labels);
        if self.family.get_field_type() == MetricType::COUNTER {
            let mut counter = proto::Counter::default();
            counter.set_value(value);
            metric.set_counter(counter);
        } else {
            let mut gauge = proto::Gauge::default();
            gauge.set_value(value);
            metric.set_gauge(gauge);
        }
        self.family.mut_metric().push(metric);
    }
}

/// A family of histograms, which the page shows in seconds.
pub struct Histograms<'a> {
    family: &'a mut MetricFamily,
    bounds_us: &'a [u64],
}

impl Histograms<'_> {
    /// Adds a histogram. `bucket_counts` are not cumulative, and `count` includes the durations above the last bound.
    pub fn add(&mut self, labels: &[(&str, &str)], bucket_counts: &[u64], count: u64, sum_us: u64) {
        let mut buckets = Vec::new();
        let mut cumulative_count = 0;
        for (bound_us, bucket_count) in self.bounds_us.iter().zip(bucket_counts) {
            cumulative_count += bucket_count;
            let mut bucket = proto::Bucket::default();
            bucket.set_upper_bound(seconds(*bound_us));
            bucket.set_cumulative_count(cumulative_count);
            buckets.push(bucket);
        }

        let mut histogram = proto::Histogram::default();
        histogram.set_bucket(buckets);
        histogram.set_sample_count(count);
        histogram.set_sample_sum(seconds(sum_us));

        let mut metric = labelled_metric(labels);
        metric.set_histogram(histogram);
        self.family.mut_metric().push(metric);
    }
}

fn labelled_metric(labels: &[(&str, &str)]) -> Metric {
    let mut pairs = Vec::new();
    for &(name, value) in labels {
        let mut pair = LabelPair::default();
        pair.set_name(name.to_owned());
        pair.set_value(value.to_owned());
        pairs.push(pair);
    }
    Metric::from_label(pairs)
}

fn seconds(microseconds: u64) -> f64 {
    microseconds as f64 / 1e6
}
