// Searches the list of runs.

/** What is searched in one item: its names and ids, and its sentences. */
export interface Searched {
  names: readonly string[];
  texts: readonly string[];
}

const stem = (word: string): string => word.toLowerCase().replace(/^(?:.*[/\\])?(.*?)(?:\.itf)?\.json$/, "$1");

/** The items that have every word of `query`, best first: a whole name counts most, then a whole word, then a part of one. */
export function ranked<T>(items: readonly T[], query: string, searched: (item: T) => Searched): T[] {
  const words = query
    .split(/\s+/)
    .filter((word) => word !== "")
    .map(stem);
  if (words.length === 0) return [...items];
  const scored = items.map((item) => {
    const { names, texts } = searched(item);
    const text = [...names, ...texts].join(" ").toLowerCase();
    const whole = text.split(/[^\p{L}\p{N}-]+/u);
    return {
      item,
      score: words.reduce(
        (product, word) =>
          product *
          (names.some((name) => stem(name) === word) ? 4 : whole.includes(word) ? 2 : Number(text.includes(word))),
        1,
      ),
    };
  });
  return scored
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score)
    .map(({ item }) => item);
}
