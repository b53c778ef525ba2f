// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

export async function importMqtt(): Promise<typeof import('mqtt')> {
  try {
    return await import(/* turbopackOptional: true */ 'mqtt')
  } catch (error) {
    throw error
  }
}
