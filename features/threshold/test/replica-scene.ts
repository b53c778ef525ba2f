// Four members, three of which sign together, each with a folder for its register.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AuthorityEvent, CertificateAuthority } from '@myelin/authority'
import { replicateRegister } from '@myelin/authority/members'
import { hexEncode } from '@myelin/base'
import { rootSettings } from '@myelin/fixtures/certificates/threshold-samples'
import { MemoryKey } from '@myelin/identity'
import { decodeRevocationList } from '@myelin/identity/x509'
import { Council, europe } from './council.ts'

export const names = ['ann', 'bob', 'cem', 'dia']

export class ReplicaScene implements Disposable {
  readonly council: Council
  /** What the audit log of each folder has got. */
  readonly events = new Map<string, AuthorityEvent[]>()
  readonly #opened = new DisposableStack()
  readonly #folder = this.#opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-replica-'))).path

  private constructor(council: Council) {
    this.council = this.#opened.use(council)
    council.cluster.voters = council.charter.charter.members
  }

  /** Resolves with an authority that ann keeps alone. */
  static async found(members = names): Promise<[ReplicaScene, CertificateAuthority]> {
    const scene = new ReplicaScene(await Council.open(members, members.length - 1))
    const ann = await scene.open('ann')
    await ann.createIssuer('root', rootSettings)
    await ann.createIssuer('europe', europe)
    return [scene, ann]
  }

  pathOf(folder: string): string {
    return join(this.#folder, `${folder}.sqlite`)
  }

  replicate(name: string, { overwrites = false, folder = name } = {}): Promise<boolean> {
    const { council } = this
    const link = council.linkOf(name)
    return replicateRegister({ path: this.pathOf(folder), link, overwrites, clock: council.clock })
  }

  async open(name: string, folder = name): Promise<CertificateAuthority> {
    const events = this.events.getOrInsert(folder, [])
    const audit = { record: async (event: AuthorityEvent) => void events.push(event) }
    return this.#opened.use(await this.council.openAuthority(this.pathOf(folder), name, audit))
  }

  /** Makes a replica at a member, and opens it. */
  async join(name: string, folder = name): Promise<CertificateAuthority> {
    await this.replicate(name, { folder })
    return await this.open(name, folder)
  }

  /** Cuts these members off, and connects all others. */
  stop(...off: readonly string[]): void {
    this.council.carry = async ({ from, to, call, deliver }) => {
      assert.ok(!off.includes(from) && !off.includes(to))
      return await deliver(call)
    }
  }

  [Symbol.dispose](): void {
    this.#opened.dispose()
  }
}

/** Resolves with the serial number. */
export async function issue(at: CertificateAuthority, commonName: string): Promise<Uint8Array> {
  using key = MemoryKey.generate('ed25519')
  const { publicKey } = key
  const issued = await at.issue({
    profile: 'agent',
    subject: { commonName },
    capabilities: 1,
    publicKey,
  })
  assert.ok(issued.ok)
  return issued.value.certificate.serialNumber
}

/** Returns the serial numbers in a list, sorted and in hexadecimal. */
export function listed(list: { readonly encoded: Uint8Array } | undefined): string[] {
  const decoded = decodeRevocationList(list?.encoded ?? assert.fail())
  assert.ok(decoded.ok)
  return [...decoded.value.entries.keys()]
    .map((one) => Buffer.from(one, 'latin1').toString('hex'))
    .sort()
}

export function inHex(...serialNumbers: readonly Uint8Array[]): string[] {
  return serialNumbers.map((one) => hexEncode(one)).sort()
}

/** Returns all that replicas have in common, after this one has caught up. */
export async function contentOf({ parts: { register } }: CertificateAuthority): Promise<unknown> {
  await register.catchUp()
  const tables = ['settings', 'issuers', 'certificates', 'lists', 'tokens', 'bundles']
  return tables.map((table) => register.all(`SELECT * FROM ${table} ORDER BY 1, 2`))
}
