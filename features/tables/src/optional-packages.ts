// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

export async function importParquet(): Promise<typeof import('hyparquet')> {
  try {
    return await import(/* turbopackOptional: true */ 'hyparquet')
  } catch (error) {
    throw error
  }
}
