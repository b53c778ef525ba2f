// Recognises the secrets of Myelin among files that are about to leave the machine, whichever agent
// they belong to. It prevents accidents, and does not look into compressed or encoded files.

import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { textFileDecoder } from '@myelin/base'

/** How much of the start of every file is searched, in bytes. */
const searchedBytes = 256 * 1024
/** The rest of a text is read in pieces, and searched wherever it has a marker. */
const pieceBytes = 4 * 1024 * 1024
const markers = ['myelin-', '"distrusted"']
/** The size of a header in a tar archive. */
const headBytes = 512
/** No secret reaches further from its marker. */
const nearBytes = 8 * 1024

/** Other programs use these names too, so it takes two to make a home. */
const homeNames = ['agent.key', 'static.key', 'mail.key', 'home.db', 'trust.json']
/** The kinds of folders that their owner may well have meant to send. */
export const doubtfulFolders = {
  backup: 'a backup of Myelin',
  home: 'what seems to be the home of an agent',
} as const
const authorityNames = ['keys', 'keys.json', 'members.json', 'root.pem']

type SecretForm = readonly [what: string, ...forms: RegExp[]]

/** Each needs the secret itself, so code and manuals that only name a format do not match. */
const markedForms: readonly SecretForm[] = [
  [
    'a key of Myelin',
    /"format\\?"\s{0,9}:\s{0,9}\\?"myelin-(?:[a-z]{1,20}-keys?|tpm-object)\\?"/,
    /"(?:secrets?|private)\\?"\s{0,9}:\s{0,9}\\?"[\w+/-]{40}/,
  ],
  [
    'the key of a certificate',
    /"distrusted": \[[^\]]{0,8192}\],\s{0,9}"key": "-----BEGIN PRIVATE KEY-----\\n[A-Za-z0-9+/]{40}/,
  ],
  ['a mesh key', /myelin-mesh-[\w-]{40}/],
  ['a token of Myelin', /myelin-(?:(?:join|ca|team)-[\w-]{60}|mcp-[\w-]{43})/],
]
/** The others count only at the start of a file: most images of containers and corpora of code have a sample key. */
const secretForms: readonly SecretForm[] = [
  ...markedForms,
  ['a private key', /-----BEGIN PRIVATE KEY-----(?:\s|\\[rn]){1,80}[A-Za-z0-9+/]{40}/],
  ['a passphrase or PIN', /MYELIN_(?:PASSPHRASE|PIN)(?:=["']?|"?: "| = ["'])(?![$<{."'`\\])[!-~]/],
  ['the password of a proxy', /^(?:https?|all)_proxy="[^\s"$]{1,512}@/im],
]

/** With it, a passphrase can be guessed offline. So it is not served, but a backup cannot travel without it. */
const backupKeyForm: SecretForm = [
  'a key of Myelin',
  /"format\\?"\s{0,9}:\s{0,9}\\?"myelin-backup\\?"/,
  /"secrets\\?"\s{0,9}:\s{0,9}\\?"[\w+/-]{40}/,
]
/** The whole text of a file that Myelin writes for a key, a token or a certificate. */
const ownFileForm =
  /^\s*(?:myelin-[\w-]+\s*$|\{\s*"format":\s*"myelin-[a-z-]+",[\s\S]*\}\s*$|\{[\s\S]*"distrusted": \[[\s\S]*\}\s*$)/

const secretSettings = ['keyFile', 'secretFile', 'passwordFile', 'enginePasswordFile']
const secretSections = /\b(?:jobs|mesh|tls|certificates|keys|relay|proxy)\b|MYELIN_/
/** One form for TOML, YAML, JSON, programs, variables and `--set`, even if the file does not parse. */
const settingForm = new RegExp(
  String.raw`\b(?:${secretSettings.join('|')}|MYELIN_[A-Z]{1,20}__(?:KEY|SECRET|(?:ENGINE_)?PASSWORD)_FILE)` +
    String.raw`["']?\s{0,40}[=:]\s{0,40}(?:"([^"\n]{1,1024})"|'([^'\n]{1,1024})'|([^\s"',}]{1,1024}))`,
  'g',
)

/** The agent that sends. */
export interface SecretOwner {
  readonly home?: { readonly path?: string | undefined; readonly passphrase?: string | undefined }
  /** Its whole configuration. */
  readonly settings?: object
}

export interface FileSecret {
  /** Such as "a mesh key". */
  readonly what: string
  /** Whether the file is that secret, and not a log, an archive or the key of another program. */
  readonly isOwnFile: boolean
}

/** One search. It remembers what it has seen. Paths are absolute and have no links in them. */
export class SecretFiles {
  readonly #home: string | undefined
  readonly #folders = new Map<string, string | undefined>()
  /** Passwords and keys of job queues have no format, so their copies are found by their digests. */
  readonly #namedDigests = new Set<string>()
  /** Those that only a file names which may be the settings of another program. */
  readonly #suspectedDigests = new Set<string>()

  /** The folders of the encrypted backups so far. Undefined if those count as secrets. */
  readonly #encrypted: Set<string> | undefined

  constructor({ home, settings = {} }: SecretOwner = {}, { allowsEncryptedBackups = false } = {}) {
    this.#encrypted = allowsEncryptedBackups ? new Set() : undefined
    this.#home =
      home?.path && fs.existsSync(home.path) ? fs.realpathSync.native(home.path) : undefined
    this.#noteSecret(home?.passphrase ?? '')
    for (const section of Object.values(settings))
      for (const name of secretSettings)
        if (typeof section?.[name] === 'string') this.#noteSecret(textOrNothing(section[name]))
  }

  isInOwnHome(path: string): boolean {
    return this.#home !== undefined && `${path}${sep}`.startsWith(join(this.#home, sep))
  }

  /** Says which kind of folder with secrets this is or lies in, such as "the home of an agent". */
  ofFolder(folder: string): string | undefined {
    if (!this.#folders.has(folder)) {
      const above = dirname(folder) === folder ? undefined : this.ofFolder(dirname(folder))
      this.#folders.set(folder, above ?? this.#inspect(folder))
    }
    return this.#folders.get(folder)
  }

  /**
   * Reads a file, or throws. The returned function says which secret it holds. Call that after all
   * files are read, because the settings in a later one may name this one.
   */
  ofFile(file: string): () => FileSecret | undefined {
    const bytes = startOf(file)
    const text = textOf(bytes)
    const isOfMyelin = /myelin/i.test(basename(file)) || text.includes('MYELIN_')
    this.#noteSettings(file, bytes, isOfMyelin ? this.#namedDigests : this.#suspectedDigests)
    if (basename(file) === 'jobs.key') this.#noteSecret(text)
    const what = secretIn(text, this.#encrypted ? secretForms : [...secretForms, backupKeyForm])
    const [digest, hasOwnForm] = [digestOf(text), what !== undefined && ownFileForm.test(text)]
    return () => {
      const isNamed = this.#namedDigests.has(digest)
      if (what === undefined && !isNamed && !this.#suspectedDigests.has(digest)) return undefined
      return { what: what ?? 'a key or password of an agent', isOwnFile: isNamed || hasOwnForm }
    }
  }

  #inspect(folder: string): string | undefined {
    const has = (name: string) => fs.existsSync(join(folder, name))
    for (const file of [join(folder, 'myelin.toml'), ...notedSettings(folder)])
      this.#noteSettings(file, startOrNothing(file), this.#namedDigests)
    const manifest = join(folder, 'backup.json')
    if (/"format":\s*"myelin-backup"/.test(textOrNothing(manifest))) {
      const folders = this.#encrypted && encryptedFolders(manifest)
      if (folders === undefined) return doubtfulFolders.backup
      for (const one of folders) this.#encrypted?.add(one)
    }
    if (this.#encrypted?.has(folder) && folder !== this.#home) return undefined
    if (has('register.sqlite') && authorityNames.some(has)) return 'the folder of an authority'
    if (folder !== this.#home && homeNames.filter(has).length < 2) return undefined
    const hasKey = ownFileForm.test(textOrNothing(join(folder, 'agent.key')))
    return folder === this.#home || hasKey ? 'the home of an agent' : doubtfulFolders.home
  }

  /** A relative path counts from the agent's working folder, which is usually one of these two. */
  #noteSettings(file: string, bytes: Buffer, digests: Set<string>): void {
    // The bytes themselves are searched too, for the accents of a path in Latin-1.
    const text = `${textOf(bytes)}\n${bytes.toString('latin1')}`
    const paths = Array.from(text.matchAll(settingForm), (found) => found.slice(1).join(''))
    if (paths.length === 0 || !secretSections.test(text)) return
    for (const path of new Set(paths))
      this.#noteSecret(
        textOrNothing(resolve(file, '..', path)) || textOrNothing(resolve(file, '../..', path)),
        digests,
      )
  }

  #noteSecret(text: string, digests = this.#namedDigests): void {
    if (text.trim() !== '') digests.add(digestOf(text))
  }
}

/** Says why one file must not leave the machine. Throws if it cannot be read. */
export function secretOfFile(path: string): string | undefined {
  const [secrets, file] = [new SecretFiles(), fs.realpathSync.native(path)]
  const folder = secrets.ofFolder(dirname(file))
  if (folder !== undefined) return `it belongs to ${folder}`
  const secret = secrets.ofFile(file)()
  return secret && `it holds ${secret.what}`
}

/**
 * Says which key or token lies behind the start of a long text or a tar archive, such as one in a log.
 * Other files, such as weights, are not read any further. Throws if the file cannot be read.
 */
export async function secretAfterStart(
  { path, bytes }: { readonly path: string; readonly bytes: number },
  signal: AbortSignal,
): Promise<string | undefined> {
  if (bytes <= searchedBytes || isOpenInSqlite(path)) return undefined
  await using file = await fs.promises.open(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK)
  const read = async (room: Buffer, at: number) =>
    room.subarray(0, (await file.read(room, 0, room.length, at)).bytesRead)
  const start = await read(Buffer.allocUnsafe(headBytes), 0)
  const decoder = textFileDecoder(start, { fatal: false })
  // Windows PowerShell redirects output as UTF-16. UTF-8 is searched as it is.
  const isWide = decoder.encoding !== 'utf-8'
  const isTar = start.toString('latin1', 257, 262) === 'ustar'
  if (!isWide && !isTar && start.some(isBinary)) return undefined
  const room = Buffer.allocUnsafe(Math.min(bytes, pieceBytes))
  const overlapBytes = 4 * nearBytes
  for (let at = searchedBytes - overlapBytes; at < bytes; at += pieceBytes - overlapBytes) {
    signal.throwIfAborted()
    const piece = await read(room, at)
    const what = secretAtMarkers(isWide ? Buffer.from(decoder.decode(piece)) : piece)
    if (what !== undefined) return what
  }
  return undefined
}

function secretAtMarkers(piece: Buffer): string | undefined {
  for (const marker of markers)
    for (let at = piece.indexOf(marker); at >= 0; at = piece.indexOf(marker, at + nearBytes)) {
      const near = piece.toString('latin1', Math.max(0, at - nearBytes), at + 2 * nearBytes)
      const what = secretIn(near, markedForms)
      if (what !== undefined) return what
    }
  return undefined
}

/** Logs have the controls of a terminal, and zeros where they were truncated. Old tar headers are text and zeros. */
function isBinary(byte: number): boolean {
  return byte > 0 && byte < 32 && !'\x07\b\t\n\v\f\r\x1b'.includes(String.fromCharCode(byte))
}

function secretIn(text: string, forms: readonly SecretForm[]): string | undefined {
  return forms.find(([, ...parts]) => parts.every((part) => part.test(text)))?.[0]
}

/** The folders in which a backup has files. Undefined unless it is encrypted. */
function encryptedFolders(manifest: string): readonly string[] | undefined {
  try {
    const { encryption, files } = JSON.parse(fs.readFileSync(manifest, 'utf8'))
    if (encryption?.key === undefined) return undefined
    return [manifest, ...Object.keys(files).map((file) => join(manifest, '..', file))].map(dirname)
  } catch {
    return undefined
  }
}

/** A daemon notes in its home from which files it has read its settings. */
function notedSettings(home: string): string[] {
  try {
    const { settings = [] } = JSON.parse(textOrNothing(join(home, 'files-in-use.json')) || '{}')
    return settings.map(String)
  } catch {
    return []
  }
}

/** Accented letters count as equal, because a copy in Latin-1 has U+FFFD for them once it is decoded. */
function digestOf(text: string): string {
  return hash('sha256', text.trim().replace(/[\x80-\xff\ufffd]+/g, '\ufffd'), 'base64')
}

function textOf(bytes: Buffer): string {
  return textFileDecoder(bytes, { fatal: false }).decode(bytes)
}

function textOrNothing(path: string): string {
  return textOf(startOrNothing(path))
}

function startOrNothing(path: string): Buffer {
  try {
    return fs.statSync(path, { throwIfNoEntry: false })?.isFile() ? startOf(path) : Buffer.alloc(0)
  } catch {
    return Buffer.alloc(0)
  }
}

function startOf(path: string): Buffer {
  fs.accessSync(path, fs.constants.R_OK)
  const { size } = fs.statSync(path)
  if (size === 0 || isOpenInSqlite(path)) return Buffer.alloc(0)
  const file = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NONBLOCK)
  try {
    const room = Buffer.allocUnsafe(Math.min(size, searchedBytes))
    return room.subarray(0, fs.readSync(file, room))
  } finally {
    fs.closeSync(file)
  }
}

/** Closing a file ends all locks of this process on it, so files that SQLite may hold stay closed. */
function isOpenInSqlite(path: string): boolean {
  return fs.existsSync(`${path.replace(/-shm$/, '')}-wal`)
}
