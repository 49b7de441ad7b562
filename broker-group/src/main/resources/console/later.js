import { reason, redraw } from "./api.js";

/**
 * Data that a page does not wait for: while a broker is down, one call may be slow and another one fail.
 * @template Value @param {() => Promise<Value>} load
 */
export function later(load) {
  let loading = false;
  const data = {
    value: /** @type {Value | undefined} */ (undefined),
    error: "",
    async update() {
      if (loading) return;
      loading = true;
      try {
        Object.assign(data, { value: await load(), error: "" });
      } catch (failure) {
        Object.assign(data, { value: undefined, error: reason(failure) });
      }
      loading = false;
      redraw();
    },
  };
  return data;
}
