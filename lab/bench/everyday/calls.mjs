// What the programs of both products ask, and how they time it.

export const question = { role: 'user', content: 'What does a sheath do for an axon? '.repeat(29) }

export function requireAnswer({ length }) {
  if (length !== question.content.length) throw new Error(`the answer is ${length}`)
}

/** Calls ten times a second, and prints the median time of a call in ms. */
export async function paced(call, count) {
  const times = []
  while (times.length < Number(count)) {
    await new Promise((resolve) => setTimeout(resolve, 100))
    const startMs = performance.now()
    await call()
    times.push(performance.now() - startMs)
  }
  console.log(times.sort((one, other) => one - other)[times.length >> 1])
}
