// The settings of a home, for the command and the linter. It loads no agent.

export { settingAt } from '@myelin/config'
export { mergeConfiguration } from '../configuration/configuration.ts'
export { HomeRequirements } from './home-requirements.ts'
export { type HomeSources, homeSources } from './home-sources.ts'
export { homeOfFile, readPlaced } from './own-files.ts'
export { isRequirement } from './requirement-list.ts'
export { describeSource, isOwnHome, realPathOf, recordPath } from './settings-record.ts'
export { statedIn } from './stated.ts'
