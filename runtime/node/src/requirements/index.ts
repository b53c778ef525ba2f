// The settings of a home, for the command and the linter. It loads no agent.

export { mergeConfiguration } from '../configuration/configuration.ts'
export { settingAt } from '../configuration/setting-paths.ts'
export { HomeRequirements } from './home-requirements.ts'
export { type HomeSources, homeSources } from './home-sources.ts'
export { homeOfFile, readPlaced } from './own-files.ts'
export { isRequirement } from './requirement-list.ts'
export { describeSource, isOwnHome, realPathOf, recordPath } from './settings-record.ts'
export { statedIn } from './stated.ts'
