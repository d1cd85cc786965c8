// Decides which steps get their own column in the diagram, and which uneventful steps are collapsed (folded)
// into one column.

/** A column of the diagram: one step (`from == to`), or a collapsed range of steps. */
export interface Column {
  from: number;
  to: number;
}

/** Fewer consecutive steps than this are not folded. */
export const SHORTEST_FOLD = 3;

/**
 * Computes the diagram's columns for `length` states. If `keep` rejects at least `SHORTEST_FOLD` consecutive
 * steps, they are collapsed into one column.
 */
export function fold(length: number, keep: (i: number) => boolean): Column[] {
  const out: Column[] = [];
  for (let i = 0; i < length;) {
    if (keep(i)) {
      out.push({ from: i, to: i });
      i++;
      continue;
    }
    let end = i;
    while (end < length && !keep(end)) end++;
    if (end - i >= SHORTEST_FOLD) out.push({ from: i, to: end - 1 });
    else for (let k = i; k < end; k++) out.push({ from: k, to: k });
    i = end;
  }
  return out;
}

/** Columns without any folding. */
export const unfolded = (length: number): Column[] => Array.from({ length }, (_, i) => ({ from: i, to: i }));

/** Position of the column that holds a step. */
export function columnOf(columns: readonly Column[], step: number): number {
  let lo = 0;
  let hi = columns.length - 1;
  while (lo < hi) {
    const mid = (lo + hi) >> 1;
    if ((columns[mid] as Column).to < step) lo = mid + 1;
    else hi = mid;
  }
  return lo;
}
