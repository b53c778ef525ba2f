// Finds the field for which an encoder has refused a value. It runs only after a refusal.

const levelsMax = 12

/** Returns a text such as ` at steps[2].usage`, or an empty one if no single field is the reason. */
export function refusedField(value: unknown, encode: (field: unknown) => unknown): string {
  const isRefused = ([, field]: [string, unknown]) => {
    try {
      encode(field)
      return false
    } catch {
      return true
    }
  }
  const seen = new Set<unknown>()
  let path = ''
  for (let at = value; typeof at === 'object' && at !== null && !seen.has(at); ) {
    if (seen.add(at).size > levelsMax || ArrayBuffer.isView(at)) break
    const field = fieldsOf(at).find(isRefused)
    if (field === undefined) break
    path += Array.isArray(at) ? `[${field[0]}]` : `${path && '.'}${field[0].slice(0, 40)}`
    at = field[1]
  }
  return path && ` at ${path}`
}

/** A getter may throw. */
function fieldsOf(object: object): [string, unknown][] {
  try {
    return Object.entries(object)
  } catch {
    return []
  }
}
