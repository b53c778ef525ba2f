// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

export async function importQuoteVerifier(): Promise<typeof import('@phala/dcap-qvl')> {
  try {
    return await import(/* turbopackOptional: true */ '@phala/dcap-qvl')
  } catch (error) {
    throw error
  }
}
