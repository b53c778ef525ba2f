// What the owners of a vault do: they give and end rights, pass on the ownership, and make data keys.

import { type Clock, hexDecode, Mutex, type Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type DataKeys, dataKeyBytes, keyMark } from './batches/data-keys.ts'
import { VaultError } from './errors.ts'
import { askingMsMax, cutsMax, dataKeysMax } from './limits.ts'
import type { VaultMembers, VaultSigner } from './ports.ts'
import type { Copy } from './replica/clean-plan.ts'
import { countDropped } from './replica/conflicts.ts'
import { recoverableCuts } from './replica/recovery.ts'
import { sparingGrants } from './replica/sparing.ts'
import type { Writer } from './replica/writer.ts'
import { encodePermits, gives, type Permit, signedPermit } from './rights/permits.ts'
import { isOwning, requireAgentId, requireGrant, type VaultRule } from './rights/rules.ts'

export interface SharingParts extends Copy {
  readonly keys: DataKeys
  readonly signer: VaultSigner
  readonly clock: Pick<Clock, 'wallMs'>
  readonly random: Random
  readonly writer: Writer
  /** Undefined for a copy without an exchange. */
  members(): VaultMembers | undefined
  keepKeys(keys: DataKeys): void
}

interface Grant extends Pick<Permit, 'agent' | 'rules' | 'recovers' | 'spares'> {
  /** Makes a key, because an agent that may no longer read can know the newest one. */
  readonly isRekeying?: boolean
}

const owning: readonly VaultRule[] = [{ may: ['own'] }]

const reviewsMax = 64

export class Sharing {
  readonly #parts: SharingParts
  readonly #reviews = new Mutex()

  constructor(parts: SharingParts) {
    this.#parts = parts
  }

  async permit(agent: AgentId, given: readonly VaultRule[]): Promise<void> {
    this.#requireOwner()
    requireGrant(agent, given)
    // The caller may change its lists while the permit waits.
    const rules = given.map(({ may, except, ...rule }) => ({
      ...rule,
      may: [...may],
      ...(except && { except: [...except] }),
    }))
    await this.#write(async () => {
      if (this.#needsOffer(agent, rules)) await this.#parts.members()?.requireOfferable(agent)
      // The permit keeps what this copy has of the agent's work, so that should be all.
      if (this.#endsWork(agent, rules))
        await this.#parts
          .members()
          ?.sync({ except: agent, timeoutMs: askingMsMax })
          .catch(() => {})
      return [{ agent, rules }]
    })
  }

  async handOver(agent: AgentId): Promise<void> {
    const { signer, permissions, clock, members } = this.#parts
    this.#requireOwner()
    requireAgentId(agent)
    if (agent === signer.agent) throw new VaultError('VAULT_INPUT', 'name another agent')
    await this.#write(async () => {
      const reached = (await members()?.sync({ timeoutMs: askingMsMax }))?.reached ?? [agent]
      if (!permissions.may(agent, 'read', clock.wallMs()) || !reached.includes(agent)) {
        const message = `${agent} cannot take over the vault now: it has to be a reader that has joined, and it has to be reachable`
        throw new VaultError('VAULT_FORBIDDEN', message, { kind: 'recoverable' })
      }
      return [
        { agent, rules: owning },
        { agent: signer.agent, rules: [{ may: ['read', 'write'] }] },
      ]
    })
    await members()?.sync({ timeoutMs: askingMsMax })
  }

  /** Resolves with the number of changes that count again, and whether it has accepted a checkpoint of the agent. */
  async recover(agent: AgentId): Promise<{ readonly count: number; readonly hasAdopted: boolean }> {
    const { permissions, members } = this.#parts
    this.#requireOwner('recover changes')
    requireAgentId(agent)
    const dropped = () => countDropped(this.#parts).get(agent) ?? 0
    let [before, hasAdopted] = [0, false]
    await this.#write(async () => {
      await members()?.sync({ except: agent, timeoutMs: askingMsMax })
      // Batches behind its gaps can be taken only with it.
      hasAdopted = this.#parts.replica.checkpoints.adopt(agent)
      if (hasAdopted) await members()?.sync({ except: agent, timeoutMs: askingMsMax })
      before = dropped()
      if (before === 0) return []
      return [{ agent, rules: permissions.of(agent).at(-1)?.rules ?? [], recovers: true }]
    })
    return { count: before - dropped(), hasAdopted }
  }

  /**
   * Settles what owners have done without knowing of each other. Call this after new permits, keys and
   * checkpoints. If it fails, the next look at the clock does it.
   */
  async review(): Promise<void> {
    if (!this.#parts.permissions.hasCoOwners) return
    // A second caller waits too, because the list that it signs next hides what is left to spare.
    await this.#reviews.run(() => this.#review())
  }

  async #review(): Promise<void> {
    const { permissions, signer } = this.#parts
    const isDue = () => permissions.isOwner(signer.agent) && this.#dueGrants().length > 0
    for (let left = reviewsMax; left > 0 && isDue(); left -= 1)
      await this.#write(async () => this.#dueGrants().slice(0, 1))
  }

  #dueGrants(): readonly Grant[] {
    const rekeying = { agent: this.#parts.signer.agent, rules: owning, isRekeying: true }
    return [...(this.#needsKey ? [rekeying] : []), ...sparingGrants(this.#parts)]
  }

  get #newestEpoch(): number {
    const { keys, permissions } = this.#parts
    return permissions.valid().reduce((most, { epoch = 0 }) => Math.max(most, epoch), keys.epoch)
  }

  get #needsKey(): boolean {
    const { permissions, keys } = this.#parts
    if (!permissions.hasCoOwners || keys.isEmpty) return false
    const [all, valid] = [permissions.all(), new Set(permissions.valid())]
    const excluded = all.filter(({ endsReading }) => endsReading).length
    // Members seal with the newest key that they have, even if its permit is void.
    const isHere = ({ epoch = 0, keys: [mark] = [] }: Permit) => mark && keys.hasMarked(epoch, mark)
    const newest = permissions
      .makingKey(this.#newestEpoch)
      .filter((one) => valid.has(one) || isHere(one))
    if (newest.length === 0) return excluded > 0
    return newest.some((permit) => !valid.has(permit) || (permit.excludes ?? 0) < excluded)
  }

  /** Later changes of this agent wait for it, so that none is sealed with a key that it replaces. */
  async #write(prepare: () => Promise<readonly Grant[]>): Promise<void> {
    const { writer, keys, keepKeys, store } = this.#parts
    const made: (readonly [number, Uint8Array])[] = []
    const content = async () => {
      const grants = await prepare()
      if (grants.length === 0) return undefined
      // What has arrived meanwhile may have ended it.
      this.#requireOwner()
      const permits: Permit[] = []
      for (const grant of grants) permits.push(this.#permitOf(grant, permits, made))
      return encodePermits(permits)
    }
    const stored = () => {
      for (const [epoch, key] of made) keys.addNamed(epoch, key)
      if (made.length > 0) keepKeys(keys)
    }
    await writer.writeLater(content, stored)
    await store.settled()
  }

  /** `earlier` are the permits before it in the same batch. A new key is added to `made`. */
  #permitOf(
    { agent, rules, recovers, spares, isRekeying }: Grant,
    earlier: readonly Permit[],
    made: (readonly [number, Uint8Array])[],
  ): Permit {
    const { replica, permissions, keys, signer, clock, random } = this.#parts
    const version = permissions.version + 1 + earlier.length
    const logEnds = recovers
      ? recoverableCuts(this.#parts, agent)
      : replica.logs.endsOfWriter(agent)
    const cuts = logEnds.slice(0, cutsMax)
    const first = keys.entries().slice(0, 1)
    const permit = { version, agent, rules, cuts, keys: first.map((one) => keyMark(...one)) }
    const isRemoval = permissions.isOwner(agent) && !isOwning({ rules })
    if (isRemoval && permissions.owners().length === 1 && !earlier.some(isOwning)) {
      // Earlier versions have taken a permit for the founder, and ignored it.
      if (!permissions.hasCoOwners) return permit
      throw new VaultError(
        'VAULT_FORBIDDEN',
        'the last owner of a vault cannot give it up; hand it over',
      )
    }
    const ends = permissions
      .all()
      .filter((one) => one.agent === agent && (one.rules.length === 0 || one.keeps))
    const own = [...permissions.valid(), ...earlier.map((one) => signedPermit(one, signer.agent))]
    const names = own
      .filter(({ by }) => by === agent)
      .map(({ name }) => hexDecode(name) as Uint8Array)
    const endsReading =
      permissions.may(agent, 'read', clock.wallMs()) && !rules.some((rule) => gives(rule, 'read'))
    // Each permit without the ownership voids what the agent has signed and it does not keep.
    const hasSigned = permissions.hasCoOwners && names.length > 0 && !isOwning({ rules })
    const keeps = isRemoval || hasSigned ? names : undefined
    const later = { after: ends.map((one) => one.version), keeps }
    const whole = { ...permit, ...later, endsReading, recovers, spares }
    // An owner that leaves would know its own key, so one that stays makes it.
    if (!isRekeying && (!endsReading || agent === signer.agent)) return whole
    const epoch = this.#newestEpoch + 1
    if (epoch > dataKeysMax)
      throw new VaultError(
        'VAULT_FORBIDDEN',
        'the vault has used up its data keys; move its entries to a new one',
      )
    const key = random.fill(new Uint8Array(dataKeyBytes))
    made.push([epoch, key])
    const excludes = permissions.all().filter((one) => one.endsReading).length + Number(endsReading)
    return { ...whole, keys: [keyMark(epoch, key)], epoch, excludes }
  }

  /** Whether an agent gets its first right to a copy. Nothing may hold up the change of a member's rights. */
  #needsOffer(agent: AgentId, rules: readonly VaultRule[]): boolean {
    const { permissions, signer } = this.#parts
    const isForCopy = ({ may }: VaultRule) => may.some((right) => right !== 'ask')
    const before = permissions.of(agent).at(-1)?.rules ?? []
    const isMember = agent === signer.agent || permissions.isOwner(agent) || before.some(isForCopy)
    return !isMember && rules.some(isForCopy)
  }

  /** Whether changes of the agent that this copy lacks would count no more. */
  #endsWork(agent: AgentId, rules: readonly VaultRule[]): boolean {
    const { permissions } = this.#parts
    if (permissions.isOwner(agent)) return !isOwning({ rules })
    const before = permissions.of(agent).at(-1)?.rules ?? []
    const isLimited = ({ prefix, except, untilMs }: VaultRule) =>
      prefix || except?.length || untilMs
    const mayWriteAll = rules.some((rule) => gives(rule, 'write')) && !rules.some(isLimited)
    return before.some((rule) => gives(rule, 'write')) && !mayWriteAll
  }

  #requireOwner(what = 'share it'): void {
    const { permissions, signer } = this.#parts
    if (permissions.isOwner(signer.agent)) return
    const owner = permissions.hasCoOwners ? 'an owner' : 'the founder'
    throw new VaultError('VAULT_FORBIDDEN', `only ${owner} of a vault can ${what}`)
  }
}
