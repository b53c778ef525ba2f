// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

export async function importBbs(): Promise<unknown> {
  try {
    // @ts-expect-error The package has no types.
    return await import(/* turbopackOptional: true */ '@digitalbazaar/bbs-signatures')
  } catch (error) {
    throw error
  }
}
