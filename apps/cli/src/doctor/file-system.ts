// Finds out whether a home lies on a network file system, where the write-ahead log of SQLite is not safe.

import { readFile, realpath } from 'node:fs/promises'
import type { Finding } from './finding.ts'
import { outputOf } from './probes.ts'

/** A line of /proc/mounts, or of the output of `mount` on macOS and the BSDs. */
const mountLine =
  /^(?:\S+ (?<point>\/\S*) (?<type>\S+) \S+ \d+ \d+|.* on (?<point>\/.*) \((?<type>[^,)]+).*)$/gm
const networkType =
  /^(?:fuse\.)?(?:nfs\d?|cifs|smb3|smbfs|afpfs|webdav|davfs|afs|9p|ceph|ceph-fuse|glusterfs|lustre|gpfs|beegfs|wekafs|panfs|gfs2|ocfs2|sshfs|s3fs|gcsfuse|rclone|juicefs)$/

export async function examineFileSystem(home: string): Promise<readonly Finding[]> {
  const path = await realpath(home).catch(() => home)
  if (process.platform === 'win32')
    return /^\\\\(?![?.]\\)/.test(path) ? [warning(path, 'SMB')] : []
  const mounts = await readFile('/proc/mounts', 'utf8').then(
    (text) => ({ text }),
    () => outputOf('mount', []),
  )
  return 'text' in mounts ? judgeMounts(mounts.text, path) : []
}

export function judgeMounts(mounts: string, path: string): readonly Finding[] {
  let [longest, found] = [0, '']
  for (const { groups: { point = '', type = '' } = {} } of mounts.matchAll(mountLine)) {
    const folder = point
      .replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8)))
      .replace(/\/?$/, '/')
    // A later mount at the same place hides an earlier one.
    if (`${path}/`.startsWith(folder) && folder.length >= longest)
      [longest, found] = [folder.length, type]
  }
  return networkType.test(found) ? [warning(path, found)] : []
}

function warning(path: string, type: string): Finding {
  return {
    about: 'file system',
    state: 'warning',
    says: `${path} lies on a network file system (${type}), where a second machine or an outage can damage its databases`,
    mend: 'stop the agent, move its home to a local disk, and name that with --home or MYELIN_HOME',
  }
}
