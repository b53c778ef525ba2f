// Alice with a home on disk, and peers that offer her vaults. They meet in memory.

import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hexDecode, type Logger } from '@myelin/base'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { encodeInvitation, type Vault } from '@myelin/vault'

export class VaultHomes implements AsyncDisposable {
  readonly home: string = mkdtempSync(join(tmpdir(), 'myelin-vault-'))
  /** What Alice has logged. */
  readonly events: string[] = []
  readonly #address = `/memory/${randomUUID()}`
  readonly #peers: NodeAgent[] = []
  #alice: NodeAgent | undefined

  get alice(): NodeAgent {
    return this.#alice as NodeAgent
  }

  /** Starts Alice, or starts her again. `meanwhile` runs while she is stopped. */
  async start(meanwhile?: () => unknown): Promise<NodeAgent> {
    await this.#alice?.close({ drainMs: 0 })
    await meanwhile?.()
    const logger: Logger = {
      log: (_level, event) => void this.events.push(event),
      child: () => logger,
    }
    const { home } = this
    this.#alice = await createAgent({ name: 'alice', home, listen: [this.#address], logger })
    return this.#alice
  }

  async peer(name: string): Promise<NodeAgent> {
    const peer = await createAgent({ name, listen: [`/memory/${randomUUID()}`] })
    this.#peers.push(peer)
    await peer.join(await this.alice.invite({ roles: ['member'] }), { roles: ['member'] })
    await eventually(() => this.alice.peers().some(({ agent }) => agent === peer.id))
    return peer
  }

  /** Resolves when Alice has the offer of a new vault of a peer. */
  async share(peer: NodeAgent, name: string): Promise<Vault> {
    const vault = await peer.vault.create(name)
    await vault.set('of', peer.name)
    await vault.permit(this.alice.id, [{ may: ['read', 'write'] }])
    await eventually(async () =>
      (await this.alice.vault.offers()).some(({ id }) => id === vault.id),
    )
    return vault
  }

  /** Offers a vault that need not exist. Resolves when Alice has kept or refused the offer. */
  async offer(peer: NodeAgent, id: string, name: string, keyCount = 1): Promise<void> {
    const keys = Array.from({ length: keyCount }, (_, i) => [i + 1, new Uint8Array(32)] as const)
    const invitation = encodeInvitation({ vault: hexDecode(id) as Uint8Array, name, keys })
    await peer.send(this.alice.id, 'vault-invitation', invitation, { receipt: 'read' })
  }

  fileOf(id: string, ending = 'sqlite'): string {
    return join(this.home, 'vaults', `${id}.${ending}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#alice, ...this.#peers].map((agent) => agent?.close({ drainMs: 0 })))
    rmSync(this.home, { recursive: true, force: true })
  }
}

export function idOf(number: number): string {
  return number.toString(16).padStart(32, '0')
}
