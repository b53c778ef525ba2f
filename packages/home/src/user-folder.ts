import { homedir } from 'node:os'
import { join } from 'node:path'

type Environment = Readonly<Record<string, string | undefined>>

/** The folder for data that belongs to this user and not to a single agent. */
export function userFolder(
  environment: Environment = process.env,
  platform: NodeJS.Platform = process.platform,
): string {
  const folders: Partial<Record<NodeJS.Platform, string>> = {
    darwin: join(homedir(), 'Library', 'Application Support'),
    win32: environment.LOCALAPPDATA ?? join(homedir(), 'AppData', 'Local'),
  }
  const named = environment.XDG_DATA_HOME ?? ''
  const folder = named === '' ? folders[platform] : named
  return join(folder ?? join(homedir(), '.local', 'share'), 'myelin')
}

export function meshKeyPath(keyFile: string | undefined): string {
  return keyFile ?? join(userFolder(), 'mesh.key')
}
