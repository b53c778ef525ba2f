// Paths that are stored for later. A deploy points a link such as `current` to a new release, but
// `process.cwd()` names the link's target. Only the shell's variable PWD has the link.

import { realpathSync } from 'node:fs'
import { isAbsolute, relative, resolve } from 'node:path'
import { isInside } from '@myelin/base/file-rules'

/**
 * Makes a path absolute. If it lies in the working folder, it keeps the links by which the user has
 * entered that folder. It leads to the same file as `resolve(path)` does at present.
 */
export function linkedPath(
  path: string,
  { PWD }: Readonly<Record<string, string | undefined>>,
  workingFolder: string = process.cwd(),
): string {
  const whole = resolve(workingFolder, path)
  if (PWD === undefined || !isAbsolute(PWD) || !isInside(workingFolder, whole)) return whole
  try {
    // A program that changes its folder may pass on an old PWD, and /proc/self depends on who asks.
    const isSame = realpathSync(resolve(PWD)) === workingFolder && !PWD.startsWith('/proc/')
    return isSame ? resolve(PWD, relative(workingFolder, whole)) : whole
  } catch {
    return whole
  }
}
