// What the health report says of damage that this process has met in the databases of a home.

import { isInside } from '@myelin/base/file-rules'
import type { FeatureHealth } from '@myelin/feature'
import { damageAdvice, damagedEnding, knownDamage, repairedDatabases } from '@myelin/storage'

export function storeLines(home: string): FeatureHealth[] {
  const damaged = [...knownDamage()].filter(([path]) => isInside(home, path))
  const repaired = repairedDatabases().filter((path) => isInside(home, path))
  return [
    ...damaged.map(([, { message }]) => damageLine(message)),
    ...repaired.map(
      (path): FeatureHealth => ({
        about: 'disk',
        check: 'repaired',
        state: 'warning',
        says: `${path} was damaged, and has been repaired; items that could not be read are lost`,
        mend: `check the disk, then delete ${path}${damagedEnding}*`,
      }),
    ),
  ]
}

export function damageLine(says: string, advice: string = damageAdvice): FeatureHealth {
  return { about: 'disk', check: 'damaged', state: 'fault', says, mend: advice }
}
