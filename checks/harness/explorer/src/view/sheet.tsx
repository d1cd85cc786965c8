// The help dialog that lists the keyboard shortcuts.

import { useEffect, useRef } from "preact/hooks";
import { keys } from "./keys.ts";
import { Aside } from "./muted.tsx";
import { sheet } from "./store.ts";

export function Sheet() {
  const box = useRef<HTMLDialogElement>(null);
  const open = sheet.value;
  useEffect(() => {
    if (open && !box.current?.open) box.current?.showModal();
    if (!open) box.current?.close();
  }, [open]);
  return (
    <dialog ref={box} class="sheet" aria-labelledby="keys-title" onClose={() => (sheet.value = false)}>
      <h2 id="keys-title">Keyboard shortcuts</h2>
      <dl>
        {keys.map((k) => (
          <div key={k.shown}>
            <dt>
              <kbd>{k.shown}</kbd>
            </dt>
            <dd>{k.does}</dd>
          </div>
        ))}
      </dl>
      <Aside>
        In the menu, or in a panel or source that has the focus, ↑ and ↓ move there. Click selects a step; Shift-click a
        second one to ask whether one is a cause of the other. Search accepts words, actor:, kind:, changed:, fails:,
        values (servers.s1.epoch &gt; 2), “A before B”, “A without B after”.
      </Aside>
      <button onClick={() => (sheet.value = false)}>close</button>
    </dialog>
  );
}
