/** The settings of the core, and the reading of configuration files. */

export {
  type ConfigurationFault,
  describeFault,
  describeOrigin,
  type Origin,
} from './config-faults.ts'
export { readConfigurationFile } from './config-file.ts'
export type { SyntaxFaultCode, SyntaxResult } from './config-syntax.ts'
export { checkValue, expectation } from './config-values.ts'
export { type CoreConfiguration, ownRelations, ownSettings } from './core-settings.ts'
export { explicitValue, isDefault, noteDefaults } from './defaults.ts'
export { dialOptions } from './dial-options.ts'
export { fileState } from './file-state.ts'
export { httpRules } from './http-rules.ts'
export { parseJson } from './json.ts'
export { nestingDepthMax } from './limits.ts'
export type { ConfiguredLogger } from './log-setup.ts'
export {
  type ConfigurationFile,
  type DeclaredSettings,
  environmentName,
  mergeSettings,
  type SettingSources,
} from './merge.ts'
export { poolOfView } from './pool-defaults.ts'
export { settingAt, withSettings } from './setting-paths.ts'
export { sessionSettings } from './settings/session-settings.ts'
export { parseToml, prepareToml } from './toml.ts'
export { parseYaml, prepareYaml } from './yaml.ts'
