// Component memoisation. `preact/compat` has it too, but at ten times the size.

import { Component, h, type ComponentChild, type FunctionComponent } from "preact";

/** Converts numbers to CSS pixel lengths; the browser ignores lengths without a unit. */
export const px = (lengths: Record<string, number>): Record<string, string> =>
  Object.fromEntries(Object.entries(lengths).map(([k, v]) => [k, `${v}px`]));

/** Wraps a component so that it re-renders only when one of its props or signals changes. */
export function memo<P extends object>(inner: FunctionComponent<P>): FunctionComponent<P> {
  class Memo extends Component<P> {
    override shouldComponentUpdate(next: P): boolean {
      const now = this.props as Record<string, unknown>;
      return Object.keys(next).some((k) => (next as Record<string, unknown>)[k] !== now[k]);
    }
    override render(): ComponentChild {
      return h(inner as FunctionComponent<object>, this.props);
    }
  }
  return Memo as unknown as FunctionComponent<P>;
}
