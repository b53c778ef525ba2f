// A button that has just appeared, moved or changed its meaning takes no click, since that was aimed at something else.
// The keyboard needs no guard, because the focus stays with its element.

/** Longer than a person needs to notice a change. Browsers guard their own prompts for as long. */
const guardMs = 1000
/** A shift by less than this share of its size leaves the pointer on the same button. */
const shiftMax = 0.25

const timers = new WeakMap<Element, ReturnType<typeof setTimeout>>()

/** Draws, and guards the buttons that this has changed. Their attribute `data-deed` says what they do. */
export function drawGuarded(draw: () => void): void {
  const before = measureButtons()
  draw()
  for (const [button, { deed, box }] of measureButtons()) {
    const last = before.get(button)
    if (last === undefined || last.deed !== deed || hasMoved(last.box, box)) guard(button)
  }
}

function measureButtons(): Map<HTMLElement, { deed: string | undefined; box: DOMRect }> {
  const buttons = document.querySelectorAll<HTMLElement>('button[data-deed]')
  return new Map(
    Array.from(buttons, (one) => [
      one,
      { deed: one.dataset.deed, box: one.getBoundingClientRect() },
    ]),
  )
}

function hasMoved(from: DOMRect, to: DOMRect): boolean {
  return (
    Math.abs(to.x - from.x) > shiftMax * to.width || Math.abs(to.y - from.y) > shiftMax * to.height
  )
}

export function guard(button: HTMLElement): void {
  button.toggleAttribute('data-guarded', true)
  clearTimeout(timers.get(button))
  timers.set(
    button,
    setTimeout(() => button.removeAttribute('data-guarded'), guardMs),
  )
}
