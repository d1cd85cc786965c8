/// Compares and hashes a value by its `Debug` text.
#[derive(Clone, Debug)]
struct ByDebug<T>(T);

impl<T: std::fmt::Debug> PartialEq for ByDebug<T> {
    fn eq(&self, other: &Self) -> bool { format!("{self:?}") == format!("{other:?}") }
}

impl<T: std::fmt::Debug> Eq for ByDebug<T> {}

impl<T: std::fmt::Debug> std::hash::Hash for ByDebug<T> {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) { format!("{self:?}").hash(hasher) }
}
