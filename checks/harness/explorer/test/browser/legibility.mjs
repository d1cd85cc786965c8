// Finds text that a reader cannot read whole. The function refers to nothing outside itself, so any browser test can
// run it in its page: `page.evaluate(illegibleText)`, or the expression `(${illegibleText})()`.

/**
 * Lists the text that is clipped, or broken within a word. Text that a scroll bar inside the page reaches is not
 * clipped. A line may break at punctuation, and within a word of more than 24 letters, such as a hash.
 *
 * @returns {string[]}
 */
export function illegibleText() {
  const LONGEST_WORD = 24;
  const TOLERANCE_PX = 2;
  const AXES = [
    { start: "left", end: "right", overflow: "overflowX" },
    { start: "top", end: "bottom", overflow: "overflowY" },
  ];

  function boxesOf(node, from, to) {
    const range = document.createRange();
    range.setStart(node, from);
    range.setEnd(node, to);
    return [...range.getClientRects()].filter((box) => box.width > 0 && box.height > 0);
  }

  // Text for screen readers is hidden by clipping, on purpose.
  function isShown(element) {
    if (element.matches("details:not([open])")) return false;

    const style = getComputedStyle(element);
    return element.checkVisibility({ visibilityProperty: true }) && style.clipPath === "none" && style.clip === "auto";
  }

  function isClipped(box, element, { start, end, overflow }) {
    const exceeds = (frame) => box[start] < frame[start] - TOLERANCE_PX || box[end] > frame[end] + TOLERANCE_PX;

    for (let outer = element; outer !== document.documentElement; outer = outer.parentElement) {
      const mode = getComputedStyle(outer)[overflow];
      if (mode === "auto" || mode === "scroll") return false;
      if (mode !== "visible" && exceeds(outer.getBoundingClientRect())) return true;
    }

    // The page itself scrolls only downwards.
    return exceeds({
      left: -scrollX,
      right: document.documentElement.clientWidth - scrollX,
      top: -scrollY,
      bottom: Infinity,
    });
  }

  function brokenWords(node) {
    return [...node.data.matchAll(/[\p{Script=Latin}\p{N}]{2,}/gu)]
      .filter((match) => match[0].length <= LONGEST_WORD)
      .filter((match) => boxesOf(node, match.index, match.index + match[0].length).length > 1)
      .map((match) => match[0]);
  }

  const found = new Set();
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);

  while (texts.nextNode()) {
    const node = texts.currentNode;
    const text = node.data.trim();
    if (text === "" || !isShown(node.parentElement)) continue;

    const lines = boxesOf(node, 0, node.data.trimEnd().length);
    if (lines.some((line) => AXES.some((axis) => isClipped(line, node.parentElement, axis)))) {
      found.add(`clipped: ${text}`);
    } else if (lines.length > 1) {
      for (const word of brokenWords(node)) found.add(`broken: ${word}`);
    }
  }
  return [...found];
}
