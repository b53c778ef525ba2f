// What the linter needs to read settings, homes and running agents as an agent does. It loads no agent.

export { isNearItsEnd, rulesOf, unknownRole } from '@myelin/admission'
export type { Configuration, NodeAgent, PartialConfiguration, SignedEvidence } from '@myelin/agent'
export {
  attestationBypasses,
  builtInFeatures,
  declaredSettings,
  featureList,
  mergeConfiguration,
  type RuntimeRisk,
  restingAnchors,
  restingCertificate,
  runtimeRisks,
  runtimeRisksOf,
  runtimeVariables,
  spanText,
} from '@myelin/agent'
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
export { connectControl } from '@myelin/daemon'
export type { FeatureHealth, HealthReport } from '@myelin/feature'
export { isAgentHome, keyFileName, staticKeyFileName } from '@myelin/home'
