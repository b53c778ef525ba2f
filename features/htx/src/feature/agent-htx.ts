// The ticket keys and the transport of an agent behind a web site, as its configuration describes them.

import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { assert } from '@myelin/base'
import { onlyCamouflagedEntry, type PeerInfo } from '@myelin/fabric'
import { type AllDuties, type FeatureHost, NodeError, type ValueOf } from '@myelin/feature'
import { openHomeKey } from '@myelin/identity'
import { lockBeside } from '@myelin/storage'
import type { StreamTransport, TlsIdentity, TlsTransportOptions } from '@myelin/transport'
import type { HttpRules } from '@myelin/transport/http'
import type { SiteCertificate } from './acme/site-certificate.ts'
import { forgetCaller } from './duties.ts'
import { type ExposureFacts, exposureHealth, heldHealth, siteHealth } from './htx-health.ts'
import { type AgentHtx, HtxKeys } from './htx-keys.ts'
import { labelOf } from './key-list.ts'
import { keysFile, secretFile } from './names.ts'
import { type RecordCore, RecordNews } from './record-news.ts'
import type { htxSettings } from './settings.ts'

/** They stay on the machine, run within other sessions, or are behind a site. */
const quietTransports = ['htx', 'memory', 'ipc', 'shm', 'tunnel', 'onion', 'dark']

/** What HTX runs over. */
interface Underlay {
  /** For a server whose clients have no certificate. */
  readonly tls: TlsTransportOptions
  /** The trusted authorities in PEM. */
  readonly authorities: () => readonly string[]
  readonly quic: StreamTransport
}

export interface HtxCore extends RecordCore {
  readonly http?: HttpRules
  readonly configuration: { readonly tls: { readonly rejectUnauthorized: boolean } }
  /** Undefined for an agent in a dark domain, which gets no transports of features. */
  readonly underlay: Underlay | undefined
}

export interface OpenHtx extends AgentHtx {
  /** Loaded at the first call, because the keys alone need neither HTTP nor the TLS client. */
  transport(): Promise<StreamTransport>
  /** The keys that a restore holds back, by the words that confirm them. */
  heldNames(): readonly string[]
  close(): void
}

type HtxHost = FeatureHost<{ readonly htx: ValueOf<typeof htxSettings> }, HtxCore>

/** Throws `NODE_CONFIGURATION`. */
export async function openHtx(host: HtxHost): Promise<OpenHtx & AllDuties> {
  const { clock, random, logger, core, settings } = host
  const { store, passphrase } = host.home
  // Calls to other sites need no keys, so any number of processes can make them.
  let lock: Disposable | undefined
  const secret = async () => {
    closing.signal.throwIfAborted()
    lock ??= lockKeys(host.home.path)
    return await openHomeKey({ store, random, passphrase, path: secretFile })
  }
  const news = new RecordNews(host)
  const ownChanged = async (isOldValid: boolean) => {
    if (keys.listeners.size > 0) await news.spread(isOldValid)
  }
  const keys: HtxKeys = new HtxKeys({ store, clock, random, secret, ownChanged })
  const template = await templateIn(settings.htx.templateFile)
  const closing = new AbortController()
  const acme = certifier(host, keys, closing.signal)
  let chain: (() => TlsIdentity['cert'] | undefined) | undefined
  const load = async () => {
    const { HtxTransport } = await import('./htx-transport.ts')
    const { tls, quic, authorities } = underlayOf(core)
    return new HtxTransport({
      ...settings.htx,
      clock,
      random,
      logger,
      keys,
      tls,
      quic,
      template,
      certify: acme?.certify,
      showsCertificate: (shown) => {
        chain = shown
      },
      authorities: core.configuration.tls.rejectUnauthorized ? authorities : undefined,
    })
  }
  let loaded: Promise<StreamTransport> | undefined
  const transport = () => {
    loaded ??= load()
    return loaded
  }
  const heldNames = () => keys.held.map(labelOf)
  const duties = {
    health: () => [
      ...siteHealth({
        listeners: keys.listeners.size,
        keys: keys.valid.length,
        certificate: chain?.(),
        acme: acme?.facts(),
        nowMs: clock.wallMs(),
      }),
      ...exposureHealth(exposureOf(host)),
      ...heldHealth(heldNames()),
    ],
    forgetPeer: async (peer, forgetting) =>
      (await store.get(secretFile)) === undefined
        ? { ended: [], remaining: [], unchecked: [] }
        : await forgetCaller(keys, peer, forgetting),
    end: () => {
      lock ??= lockKeys(host.home.path)
      requireNoListeners(keys)
    },
    close: () => {
      closing.abort()
      news[Symbol.dispose]()
      lock?.[Symbol.dispose]()
    },
  } satisfies AllDuties
  return Object.assign(keys, { transport, heldNames }, duties)
}

function exposureOf({ fabric, core }: HtxHost): ExposureFacts {
  const isPlain = ({ transport }: PeerInfo) => !quietTransports.includes(transport)
  return {
    hasStrictPeer: [...fabric.sessionsByPeer().values()].some(({ peer }) =>
      peer.addresses.includes(onlyCamouflagedEntry),
    ),
    isRequired: fabric.hiding.isCamouflaged,
    isInMesh: core.mesh !== undefined,
    plainSessions: fabric.peers().filter(isPlain).length,
  }
}

async function templateIn(file: string | undefined) {
  if (file === undefined) return undefined
  return await (await import('./client/browser-template.ts')).readTemplate(file)
}

function requireNoListeners(keys: HtxKeys): void {
  if (keys.listeners.size === 0) return
  const message =
    'the agent listens behind a web site; remove the addresses with /htx from the setting listen, and restart it first'
  throw new NodeError('NODE_HTX_KEY', message, { kind: 'usage' })
}

/** A second process would not see a revocation, and would undo it with its next change. */
function lockKeys(home: string | undefined): Disposable | undefined {
  if (home === undefined) return undefined
  const message = `another process has the HTX keys in ${home} open; use them through the running agent, or stop that`
  const inUse = (cause: unknown) => new NodeError('NODE_FEATURE', message, { cause })
  return lockBeside(join(home, keysFile), inUse)
}

function underlayOf({ underlay }: HtxCore): Underlay {
  assert(underlay !== undefined, 'an agent in a dark domain must not reach a site')
  return underlay
}

/** All listeners share one certificate. */
function certifier(agent: HtxHost, keys: HtxKeys, signal: AbortSignal) {
  const { clock, random, logger, core, home, settings } = agent
  const { name, acme, acmeEmail, acmePort } = settings.htx
  if (acme === undefined) return undefined
  if (name === undefined) {
    const message = 'htx.acme needs the name that the certificate is for; set htx.name'
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  const authorities = () => [...underlayOf(core).authorities(), ...rootCertificates]
  const keep = async (host: string) => {
    const { keepSiteCertificate } = await import('./acme/site-certificate.ts')
    return await keepSiteCertificate({
      clock,
      random,
      logger,
      signal,
      store: home.store,
      secret: await keys.open(),
      name,
      acme,
      acmeEmail,
      acmePort,
      host,
      authorities,
      http: core.http,
    })
  }
  let kept: Promise<SiteCertificate> | undefined
  let certificate: SiteCertificate | undefined
  const certify = async (host: string) => {
    kept ??= keep(host).catch((error) => {
      kept = undefined
      throw error
    })
    certificate = await kept
    return () => certificate?.identity
  }
  return { certify, facts: () => certificate && { name, trouble: certificate.trouble } }
}
