// The only imports of this workspace's optional packages. `importOptional` says why they have this form.
// biome-ignore-all lint/complexity/noUselessCatch: bundlers accept an absent package only inside `try`

/** The client library of each engine. */
export interface Clients {
  readonly nats: typeof import('@nats-io/transport-node')
  readonly redis: typeof import('@redis/client')
}

export const importClient: { readonly [Part in keyof Clients]: () => Promise<Clients[Part]> } = {
  nats: importNats,
  redis: importRedis,
}

async function importNats(): Promise<Clients['nats']> {
  try {
    return await import(/* turbopackOptional: true */ '@nats-io/transport-node')
  } catch (error) {
    throw error
  }
}

async function importRedis(): Promise<Clients['redis']> {
  try {
    return await import(/* turbopackOptional: true */ '@redis/client')
  } catch (error) {
    throw error
  }
}
