/** The declarations of the built-in features, for the `myelin` command. Loading them loads no agent. */
export { builtInFeatures, refuseIfOffInFipsMode } from './feature-list.ts'
export type { BuiltInFeature, PartsOf } from './feature-types.ts'
