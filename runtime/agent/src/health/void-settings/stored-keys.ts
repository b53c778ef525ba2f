// Settings that describe keys, and so have no effect on those that a home has already. Only the
// public fields of the key files are read.

import { parseBoundedJson, type Store, shellWord, utf8Decode } from '@myelin/base'
import { keyFilesOf, postQuantumKeyPrefix } from '@myelin/home'
import type { Configuration } from '../../configuration/config-settings.ts'
import type { VoidSetting } from './void-setting.ts'

interface KeyFile {
  readonly algorithm?: unknown
}

/** Never rejects. */
export async function voidByStoredKeys(
  configuration: Configuration,
  store: Pick<Store, 'get'>,
): Promise<VoidSetting[]> {
  const { provider, postQuantum } = configuration.keys
  const read = async (name: string): Promise<KeyFile | undefined> => {
    // A home that cannot be read has a line of its own in the health report.
    const bytes = await store.get(name).catch(() => undefined)
    const parsed = bytes && parseBoundedJson(utf8Decode(bytes) ?? '')
    return parsed?.ok ? Object(parsed.value) : undefined
  }
  const found: VoidSetting[] = []
  const { algorithm } = (await read(`${postQuantumKeyPrefix}key`)) ?? {}
  if (postQuantum !== 'off' && algorithm !== undefined && algorithm !== postQuantum) {
    const home = configuration.home === undefined ? '' : ` --home ${shellWord(configuration.home)}`
    found.push({
      kind: algorithm === 'ml-dsa-87' ? 'harmless' : 'unprotected',
      settings: ['keys.postQuantum'],
      reason: `because the home has a key of ${algorithm}, which stays in use since peers pin it`,
      mend: `for a key of ${postQuantum}, which each peer has to pin anew, stop the agent and run: myelin keys remove post-quantum --provider file --yes${home}; or set keys.postQuantum to "${algorithm}"`,
    })
  }
  const [own, other] = keyFilesOf(provider)
  if ((await read(other)) !== undefined)
    found.push({
      // Earlier versions created a second identity beside the first.
      kind: (await read(own)) === undefined ? 'unprotected' : 'harmless',
      settings: ['keys.provider'],
      reason: `on the identity in ${other}, because no provider imports a key; with "${provider}", this home is another agent`,
      mend: `to be that agent, set it back; for a new one, run: myelin init --home FOLDER --set keys.provider=${provider}`,
    })
  return found
}
