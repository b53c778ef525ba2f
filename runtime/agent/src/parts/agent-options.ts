// Turns the options of `createAgent` into a validated configuration, and handles what programs pass
// as text instead of files.

import type { CertificateMaterial } from '@myelin/admission'
import { custom } from '@myelin/base/check'
import { is, type OptionRules, optionCheck, rolesRule } from '@myelin/base/options'
import { describeFault } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import { parseAgentId } from '@myelin/identity'
import type { Configuration } from '../configuration/config-settings.ts'
import { loadConfiguration } from '../configuration/configuration.ts'
import { codeOptions } from '../configuration/declared-settings.ts'
import type { Start } from '../requirements/start-options.ts'
import type { TlsMaterial } from './agent-transports.ts'
import type { CreateAgentOptions, TrustedPeer } from './create-options.ts'

type CodeOptions = Pick<CreateAgentOptions, (typeof codeOptions)[number]>

const checkOptions = optionCheck(
  (message) => new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' }),
)

const meshAdvice = 'to join your mesh, write createAgent({ ...inMesh })'

/** The options that are no settings. */
const codeRules: OptionRules<CodeOptions> = {
  features: is.list,
  passphrase: is.text,
  trust: is.list,
  policy: is.object,
  policyEngine: is.object,
  logger: is.object,
  clock: is.object,
  random: is.object,
  store: is.object,
  mailStore: is.object,
  discoveries: is.list,
  transports: is.list,
  datagramTransport: is.object,
  cipher: is.object,
  isolation: is.object,
  control: is.flag,
  prepare: is.callback,
}

const trustedRules: OptionRules<TrustedPeer> = {
  agent: custom('an agent id', (value) => parseAgentId(String(value)).ok),
  name: is.text,
  roles: rolesRule,
  postQuantumKey: is.text,
}

/** Adds what the home requires. An agent without a home loads none of that code. */
export async function startOf<
  Options extends Pick<CreateAgentOptions, 'home' | 'features' | 'store'>,
>(options: Options, how: { readonly isForOneCall?: boolean } = {}): Promise<Start<Options>> {
  if (typeof options.home !== 'string' || options.store !== undefined)
    return { options, unmet: undefined, remember: async () => {} }
  return await (await import('../requirements/start-options.ts')).withRequirements(options, how)
}

/** Throws `NODE_CONFIGURATION` with all errors at once. */
export function configurationOf(options: CreateAgentOptions): {
  readonly configuration: Configuration
  readonly material: TlsMaterial
  readonly certificateMaterial: CertificateMaterial
  readonly meshKey: string | undefined
} {
  const given: CodeOptions = Object.fromEntries(codeOptions.map((name) => [name, options[name]]))
  checkOptions('createAgent', given, codeRules)
  checkOptions(
    'createAgent',
    { mesh: options.mesh, tls: options.tls, certificates: options.certificates },
    {
      mesh: { ...is.object, expects: `an object; ${meshAdvice}` },
      tls: is.object,
      certificates: is.object,
    },
  )
  for (const peer of options.trust ?? []) {
    // An entry without its agent would be stored, and trust nobody.
    checkOptions('an entry of trust', { ...peer, agent: peer.agent ?? '' }, trustedRules)
  }
  const { features, mesh = {}, tls = {}, certificates = {} } = options
  const isSetting = ([name]: [string, unknown]) => !codeOptions.some((option) => option === name)
  const code = Object.fromEntries(Object.entries(options).filter(isSetting))
  const { key, cert, ca, ...settings } = tls
  const { chain, key: certificateKey, anchors, ...rules } = certificates
  const { key: meshKey, ...mine } = mesh
  const loaded = loadConfiguration({
    code: { ...code, mesh: mine, tls: settings, certificates: rules },
    features,
  })
  if (!loaded.ok) {
    const faults = loaded.faults.map((fault) => describeFault(fault)).join('; ')
    const isMeshMeant = 'inMesh' in options || 'mesh' in mesh
    const message = `the options have errors: ${faults}${isMeshMeant ? `; ${meshAdvice}` : ''}`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  const material = {
    ...(key === undefined ? {} : { key }),
    ...(cert === undefined ? {} : { cert }),
    ...(ca === undefined ? {} : { ca }),
  }
  const certificateMaterial = { chain, key: certificateKey, anchors }
  return { configuration: loaded.value, material, certificateMaterial, meshKey }
}
