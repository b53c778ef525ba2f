// The environment of the programs in Python that run a whole training, with Myelin or with Flower.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { bundlePrograms } from '../../../scripts/bundle.ts'

/** The options of `unshare` with which every process and every byte of a training can be counted. */
export const namespaces: readonly string[] = [
  '--map-root-user',
  '--net',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
]

/** The command as the package has it. Its sources take longer to start. */
let bundled: Promise<string> | undefined

export function hasNamespaces(): boolean {
  return spawnSync('unshare', [...namespaces, 'ip', 'link', 'set', 'lo', 'up']).status === 0
}

/** The programs keep their files in `folder`. */
export async function trainingEnvironment(folder: string): Promise<NodeJS.ProcessEnv> {
  bundled ??= bundlePrograms({})
  return {
    ...process.env,
    MYELIN_COMMAND: `${process.execPath} ${join(await bundled, 'main.mjs')}`,
    PYTHONPATH: join(import.meta.dirname, '../../../sdks/python/src'),
    PYTHONDONTWRITEBYTECODE: '1',
    XDG_DATA_HOME: folder,
    OPENBLAS_NUM_THREADS: '1',
    FLWR_HOME: folder,
    FLWR_TELEMETRY_ENABLED: '0',
    FLWR_DISABLE_UPDATE_CHECK: '1',
  }
}
