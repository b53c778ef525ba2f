// What the linter needs to read settings, homes and running agents as an agent does. It loads no agent.

export { isNearItsEnd, rulesOf, unknownRole } from '@myelin/admission'
export { notedAnchorUrls } from '@myelin/audit'
export type { ConfigurationFault, Origin, SyntaxFaultCode, SyntaxResult } from '@myelin/config'
export {
  type DeclaredSettings,
  environmentName,
  expectation,
  nestingDepthMax,
  parseJson,
  parseToml,
  parseYaml,
  prepareToml,
  prepareYaml,
  sessionSettings,
} from '@myelin/config'
export type { FeatureHealth, HealthReport } from '@myelin/feature'
export { isAgentHome, keyFileName, staticKeyFileName } from '@myelin/home'
export type { SignedEvidence } from './agent/evidence.ts'
export type { NodeAgent } from './agent/node-agent.ts'
export {
  type RuntimeRisk,
  runtimeRisks,
  runtimeRisksOf,
  runtimeVariables,
} from './agent/runtime-risks.ts'
export type { Configuration, PartialConfiguration } from './configuration/config-settings.ts'
export { mergeConfiguration } from './configuration/configuration.ts'
export { declaredSettings } from './configuration/declared-settings.ts'
export { connectControl } from './control/control-client.ts'
export { builtInFeatures, featureList } from './features/feature-list.ts'
export { restingAnchors } from './health/anchor-lines.ts'
export { restingCertificate } from './health/certificate-health.ts'
export { spanText } from './health/health-lines.ts'
export { attestationBypasses } from './health/void-settings/attested-roles.ts'
