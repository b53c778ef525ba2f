/**
 * What you need to write a feature: `defineFeature`, and the functions that declare its settings.
 *
 * @see docs/guides/programs/writing-a-feature.md
 */

export type {
  ChoiceSetting,
  FlagSetting,
  Group,
  IntegerSetting,
  ListSetting,
  TextSetting,
} from '@myelin/feature'
export {
  type AnyFeature,
  type Attachment,
  choice,
  type DashboardPart,
  defineFeature,
  type Feature,
  type FeatureCall,
  type FeatureControl,
  type FeatureDuties,
  type FeatureHost,
  type FeatureSlot,
  type FeatureStore,
  flag,
  group,
  type HealthLine,
  integer,
  type Restoring,
  text,
  texts,
} from '@myelin/feature'
