// The only import of Yjs. `importOptional` says why it has this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

export async function importYjs(): Promise<typeof import('yjs')> {
  try {
    return await import(/* turbopackOptional: true */ 'yjs')
  } catch (error) {
    throw error
  }
}
