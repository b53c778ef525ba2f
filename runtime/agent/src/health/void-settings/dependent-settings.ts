// Settings of security that have an effect only together with another setting.

import { explicitValue } from '@myelin/config'
import type { Configuration } from '../../configuration/config-settings.ts'
import { type Dependency, settingsOf } from './void-setting.ts'

const ofKeys: readonly Dependency[] = [
  {
    kind: 'unprotected',
    settings: settingsOf('keys', 'modulePath', 'tokenLabel'),
    isVoid: ({ keys }) => keys.provider !== 'pkcs11',
    reason: "on the agent's key, because keys.provider is not pkcs11",
    mend: 'remove it, or create an agent with: myelin init --set keys.provider=pkcs11',
  },
  {
    kind: 'unprotected',
    settings: settingsOf('keys', 'address', 'mount', 'namespace', 'caFile'),
    isVoid: ({ keys }) => keys.provider !== 'vault',
    reason: "on the agent's key, because keys.provider is not vault",
    mend: 'remove it, or create an agent with: myelin init --set keys.provider=vault',
  },
  {
    kind: 'unprotected',
    settings: ['keys.secretFile'],
    isVoid: ({ keys }) => keys.provider === 'file' || keys.provider === 'tpm',
    reason: 'because only the providers pkcs11 and vault read it',
    mend: 'remove it; the passphrase of key files belongs in MYELIN_PASSPHRASE',
  },
  {
    kind: 'harmless',
    settings: ['keys.label'],
    isVoid: ({ keys }) => keys.provider === 'file',
    reason: 'because the provider file always uses agent.key',
    mend: 'remove it; for another key, run: myelin init --home FOLDER',
  },
]

const ofVerifier = settingsOf(
  'certificates',
  'network',
  'trustDomain',
  'organizations',
  'revocation',
)

const ofAdmission: readonly Dependency[] = [
  {
    kind: 'unprotected',
    settings: ofVerifier,
    isVoid: ({ certificates: { admission, revocation } }, { lacksAuthority }) =>
      admission === 'ignore' && revocation !== 'off' && lacksAuthority === true,
    reason: 'because the agent knows no authority, and so checks no certificate',
    mend: 'set certificates.anchorsFile, or run: myelin enrol TOKEN',
  },
  {
    kind: 'harmless',
    settings: settingsOf('certificates', 'anchorsFile', 'network', 'trustDomain', 'organizations'),
    isVoid: ({ certificates: own }) => own.admission === 'ignore' && own.revocation === 'off',
    reason: 'because certificates.admission is "ignore" and certificates.revocation is "off"',
    mend: 'remove certificates.revocation',
  },
  {
    kind: 'harmless',
    settings: ['certificates.roles'],
    isVoid: ({ certificates }) => certificates.admission === 'ignore',
    reason: 'because certificates.admission is "ignore"',
    mend: 'set certificates.admission to "accept" or "require"',
  },
  {
    kind: 'harmless',
    settings: ['certificates.roles'],
    isVoid: ({ certificates }, { rules }) =>
      certificates.roles.some((role) => !Object.hasOwn(rules.policy, role)),
    reason: 'as far as it names roles that the policy lacks',
    mend: 'correct the names, or add these roles to the file in access.policyFile',
  },
  {
    kind: 'harmless',
    settings: ['certificates.keyFile'],
    isVoid: ({ certificates }, { options }) =>
      (certificates.chainFile ?? options.certificates?.chain) === undefined,
    reason: 'because no certificate goes with it',
    mend: 'set certificates.chainFile',
  },
  {
    kind: 'harmless',
    settings: settingsOf(
      'certificates',
      'evidenceTcti',
      'evidenceCommand',
      'evidenceChainFile',
      'evidenceCollateralFile',
    ),
    isVoid: ({ certificates }) => certificates.chainFile !== undefined,
    reason:
      'because peers see the certificate in certificates.chainFile, and none that evidence earns',
    mend: 'remove certificates.chainFile, and run: myelin enrol TOKEN',
  },
  {
    kind: 'harmless',
    settings: settingsOf('mesh', 'keyFile', 'roles'),
    isVoid: ({ mesh }, { options }) =>
      mesh.admission === 'ignore' && options.mesh?.key === undefined,
    reason: 'because mesh.admission is "ignore"',
    mend: 'set mesh.admission to "accept", or start with: myelin up --mesh',
  },
  {
    kind: 'harmless',
    settings: ['access.policyCheckMs'],
    isVoid: ({ access }) => access.policyFile === undefined,
    reason: 'because there is no policy file',
    mend: 'set access.policyFile',
  },
  {
    kind: 'harmless',
    settings: settingsOf('credentials', 'roles', 'visitsMax', 'visitMs'),
    isVoid: ({ credentials }) => credentials.accept.length === 0,
    reason: 'because the agent takes no anonymous visits',
    mend: 'set credentials.accept',
  },
  {
    kind: 'harmless',
    settings: ['credentials.accept'],
    isVoid: ({ session }) => session.postQuantumPeers !== 'pin',
    reason: 'because session.postQuantumPeers requires a key that no visitor can prove',
    mend: 'take the visits with another agent',
    isLogged: true,
  },
  {
    kind: 'harmless',
    settings: ['session.earlyData'],
    isVoid: ({ session }) => !session.resumption,
    reason: 'because only resumed sessions carry early data',
    mend: 'set session.resumption to true',
  },
]

const withoutLog = {
  settings: settingsOf(
    'audit',
    'file',
    'witnesses',
    'personalFields',
    'keepDays',
    'checkpointIntervalMs',
  ),
  reason: 'because audit.mode is "off"',
  mend: 'set audit.mode to "best-effort" or "required"',
}
/** An owner who has written "off" asks for no log. */
const isLogDeclined = ({ audit }: Configuration): boolean => explicitValue(audit, 'mode') === 'off'

const ofAudit: readonly Dependency[] = [
  {
    ...withoutLog,
    kind: 'unprotected',
    isVoid: (c) => c.audit.mode === 'off' && !isLogDeclined(c),
  },
  { ...withoutLog, kind: 'harmless', isVoid: isLogDeclined },
  {
    kind: 'unprotected',
    settings: ['audit.quorum'],
    isVoid: (c) => c.audit.quorum > c.audit.witnesses.length && !isLogDeclined(c),
    reason: 'because there are fewer witnesses, so no checkpoint gets its cosignatures',
    mend: 'lower it, or add to audit.witnesses',
  },
  {
    kind: 'unprotected',
    settings: ['audit.keepDays'],
    isVoid: ({ audit, home }) => audit.mode !== 'off' && (audit.file ?? home) === undefined,
    reason: 'because the log is only in memory',
    mend: 'set home or audit.file',
  },
  {
    kind: 'unprotected',
    settings: settingsOf('audit', 'rekorKeyFile', 'anchorIntervalMs'),
    isVoid: ({ audit }) => audit.rekorUrl === undefined,
    reason: 'because the log is not anchored',
    mend: 'set audit.rekorUrl',
  },
  {
    kind: 'unprotected',
    settings: ['audit.timestampRootFile'],
    isVoid: ({ audit }) => audit.timestampUrl === undefined,
    reason: 'because no anchor is stamped',
    mend: 'set audit.timestampUrl',
  },
  {
    kind: 'unprotected',
    settings: ['audit.rekorUrl'],
    isVoid: ({ audit }) => audit.mode !== 'off' && audit.rekorKeyFile === undefined,
    reason: 'against a forged answer, because the signature of Rekor is not checked',
    mend: 'set audit.rekorKeyFile to the public key of that server',
  },
  {
    kind: 'unprotected',
    settings: ['audit.timestampUrl'],
    isVoid: ({ audit }) => audit.rekorUrl !== undefined && audit.timestampRootFile === undefined,
    reason: 'against a forged answer, because the signature of the time authority is not checked',
    mend: 'set audit.timestampRootFile to the root certificate of that authority',
  },
]

const ofConnections: readonly Dependency[] = [
  {
    kind: 'harmless',
    settings: settingsOf('proxy', 'user', 'passwordFile', 'bypass'),
    isVoid: ({ proxy }) => proxy.url === undefined && !proxy.useEnvironment,
    reason: 'because there is no proxy',
    mend: 'set proxy.url',
  },
  {
    kind: 'harmless',
    settings: ['proxy.passwordFile'],
    isVoid: ({ proxy }) => proxy.url !== undefined && !proxy.user,
    reason: 'because a login needs a user name',
    mend: 'set proxy.user',
  },
]

export const coreDependencies: readonly Dependency[] = [
  ...ofKeys,
  ...ofAdmission,
  ...ofAudit,
  ...ofConnections,
]
