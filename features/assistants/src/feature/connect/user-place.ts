// Where the clients of this user are.

import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { type CodingClient, placeVariables, type UserPlace } from './coding-client.ts'
import type { ConnectRecord } from './connect-record.ts'

type Environment = Readonly<Record<string, string | undefined>>

export function userPlace(environment: Environment): UserPlace {
  const set = placeVariables.flatMap((name) => {
    const value = environment[name]
    return value ? [[name, resolve(value)] as const] : []
  })
  // On Windows, clients ignore the HOME that Git Bash sets.
  const home = (process.platform !== 'win32' && environment.HOME) || homedir()
  return { home: resolve(home), environment: Object.fromEntries(set) }
}

export function isInstalled(client: CodingClient, environment: Environment): boolean {
  const folders = (environment.PATH ?? '').split(delimiter).filter((one) => one !== '')
  const endings = process.platform === 'win32' ? ['.exe', '.cmd'] : ['']
  const isOnPath = folders.some((folder) =>
    endings.some((ending) => existsSync(join(folder, client.program + ending))),
  )
  return isOnPath || existsSync(client.folder(userPlace(environment)))
}

/** The places at which a client was connected, which variables of that time may have moved. */
export function recordedPlaces({ setups }: ConnectRecord, { name }: CodingClient): UserPlace[] {
  return setups.filter(({ client }) => client === name).map(({ place }) => place)
}

export function isRecordedAt(
  record: ConnectRecord,
  client: CodingClient,
  place: UserPlace,
): boolean {
  return recordedPlaces(record, client).some((one) => isDeepStrictEqual(one, place))
}
