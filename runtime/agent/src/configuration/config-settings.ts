// The types of a whole configuration: the settings of the core, and those of the built-in features.

import type { ownSettings } from '@myelin/config'
import type { Group, PartialValueOf, ValueOf } from '@myelin/feature'
import type { BuiltInFeature, SettingsOf } from '../features/feature-types.ts'

type Settings = Group<typeof ownSettings & SettingsOf<BuiltInFeature>>

/** All settings with their values, which have been checked. */
export type Configuration = ValueOf<Settings>

/** Any part of a configuration, as code may pass it. */
export type PartialConfiguration = PartialValueOf<Settings>
