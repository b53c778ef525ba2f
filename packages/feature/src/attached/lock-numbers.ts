// The numbers by which the agent knows the locks of an attached program. They count on one connection,
// and a lock is lost with its connection. So check a lock right before you send its number.

const numbers = new WeakMap<object, { readonly door: object; readonly number: number }>()

export function noteLockNumber(door: object, lock: object, number: number): void {
  numbers.set(lock, { door, number })
}

/** Undefined for anything but a lock that was taken at this door. */
export function lockNumberOf(door: object, lock: object): number | undefined {
  const noted = numbers.get(lock)
  return noted?.door === door ? noted.number : undefined
}
