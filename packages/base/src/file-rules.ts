// Where the file systems of macOS and Windows differ from those of Linux: names ignore case, some
// names are forbidden, and a file that another program has open cannot be replaced.

import { realpath, rename } from 'node:fs/promises'
import { isAbsolute, relative, sep } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/** Virus scanners and indexers open each new file, usually for much less than these 2.5 s. */
const renamePausesMs = [10, 20, 40, 80, 160, 320, 640, 1280]
const busyCodes = ['EPERM', 'EACCES', 'EBUSY']

/** Renames a file or folder. On Windows it waits a moment for programs that have either open. */
export async function renameFile(
  from: string,
  to: string,
  system: string = process.platform,
): Promise<void> {
  for (const pauseMs of system === 'win32' ? renamePausesMs : []) {
    try {
      return await rename(from, to)
    } catch (error) {
      if (!busyCodes.includes((error as NodeJS.ErrnoException).code ?? '')) throw error
      await sleep(pauseMs)
    }
  }
  await rename(from, to)
}

/**
 * Tells why `name`, with which `path` ends, cannot be a file of its own on this system. Undefined
 * if it can.
 */
export async function fileNameFault(
  path: string,
  name: string,
  system: string = process.platform,
): Promise<string | undefined> {
  if (system === 'win32' && name.split('/').some(isReservedOnWindows))
    return `Windows does not allow the file name "${name}"`
  const other = await otherSpelling(path, name, system)
  return other && `this file system takes "${name}" for "${other}", which exists`
}

/** The name of the file that the system would take for `name`, if that is spelled in another case. */
export async function otherSpelling(
  path: string,
  name: string,
  system: string = process.platform,
): Promise<string | undefined> {
  if (system !== 'darwin' && system !== 'win32') return undefined
  const real = await realpath(path).catch(() => '')
  const found = real.split(sep).slice(-name.split('/').length).join('/').normalize('NFC')
  return found !== name && found.toLowerCase() === name.toLowerCase() ? found : undefined
}

/** Devices keep their meaning with any ending, and a dot at the end is dropped. */
function isReservedOnWindows(name: string): boolean {
  return /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)|\.$/i.test(name)
}

/** Whether `path` is the folder or lies in it. Links are not followed. */
export function isInside(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return !isAbsolute(way) && way.split(sep)[0] !== '..'
}
