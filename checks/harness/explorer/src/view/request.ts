// A hook for data that a page fetches from the server.

import { useEffect, useState } from "preact/hooks";
import { problem } from "./store.ts";

/** The response for the current `inputs`, or `null` until it arrives. A failure opens the error page. */
export function useRequest<T>(request: () => Promise<T>, inputs: (string | number)[]): T | null {
  const key = JSON.stringify(inputs);
  const [response, setResponse] = useState<{ key: string; value: T } | null>(null);

  useEffect(() => {
    let isCurrent = true;
    request().then(
      (value) => {
        if (isCurrent) setResponse({ key, value });
      },
      (error: Error) => {
        if (isCurrent) problem.value = error.message;
      },
    );
    return () => {
      isCurrent = false;
    };
  }, [key]);

  return response?.key === key ? response.value : null;
}
