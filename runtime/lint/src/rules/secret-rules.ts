// Rules about secrets: where they are written, who can read them, and how they are encrypted.

import { existsSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import { keyFileName, staticKeyFileName } from '@myelin/node/inspection'
import { argon2idCostMin, keyFileIterationsMin, secretsShownMax } from '../model/limits.ts'
import type { Finding, Rule } from '../model/rule.ts'
import {
  type Judged,
  notApplicable,
  notChecked,
  type PlacedText,
  valueAt,
} from '../model/subject.ts'
import { withoutReferences } from '../reading/launches.ts'
import { eachFile, requireModes, textOf } from './named-files.ts'

const secretName = String.raw`(?:password|passphrase|secret|token|\bpin)["']?\s{0,9}`
const valueStart = String.raw`[^\s"'#$\{[]`
const assignments: readonly string[] = [
  String.raw`^[^#]{0,200}?\b\w{0,40}${secretName}[=:]\s{0,9}["']?${valueStart}`,
  // A comment may also be prose or a waiver. So its value is quoted, or it has only a name and a word.
  String.raw`#[^#]{0,200}?${secretName}=\s{0,9}["']${valueStart}`,
  String.raw`#[\s"'-]{0,40}(?:export )?[\w.-]{0,80}${secretName}[=:]\s{0,9}(?:["']${valueStart}|${valueStart}\S{0,256}\s{0,9}(?:#|$))`,
]
/** Every repetition is bounded, so a long line costs no more than its length. */
const secretForms: readonly (readonly [what: string, form: RegExp])[] = [
  ['a private key', /-----BEGIN [A-Z0-9 ]{0,30}PRIVATE KEY-----/],
  ['a mesh key', /\bmyelin-mesh-[\w-]{40}/],
  ['a token of Myelin', /\bmyelin-(?:join|ca|team)-[\w-]{60}/],
  ['a token of HashiCorp Vault', /\bhv[sbr]\.[\w-]{20}/],
  ['a password in a URL', /:\/\/[^\s"'/:@]{0,128}:(?![$<{*]|\d{1,5}\/)[^\s"'@]{1,256}@/],
  ...assignments.map((form) => ['a password or token', new RegExp(form, 'i')] as const),
]
const secretVariables = ['MYELIN_PASSPHRASE', 'MYELIN_PIN', 'VAULT_TOKEN']
const secretFileSettings = [
  ...['keys.secretFile', 'relay.enginePasswordFile', 'tls.keyFile', 'certificates.keyFile'],
  ...['mesh.keyFile', 'jobs.keyFile', 'topics.keyFile'],
]

export const secretRules: readonly Rule[] = [
  {
    id: 'hard-coded-secret',
    severity: 'critical',
    summary: 'A password, token or private key is written in a configuration or a manifest.',
    mend: 'Replace the secret, and keep the new one in a file or a store of secrets.',
    judges: [secretsInDocuments, secretsInLaunch],
  },
  {
    id: 'secret-readable',
    severity: 'critical',
    summary: 'Other users can read a private key, a password or a file of the home.',
    mend: 'Take away their access, and replace the secret if they may have read it.',
    judges: [
      openFilesOfHome,
      openVariablesFile,
      ...eachFile(secretFileSettings, ({ setting, path, info }) => {
        requireModes()
        // Kubernetes and Debian give a key to its service by the group.
        return (info.mode & 0o004) !== 0 && { setting, ...readable(path) }
      }),
    ],
  },
  {
    id: 'key-unencrypted',
    severity: 'info',
    summary: 'The identity key in a home has no passphrase.',
    mend: 'Create agents with MYELIN_PASSPHRASE set, or with another keys.provider.',
    judges: [
      async (subject) =>
        (await keyFilesOf(subject))
          .filter(
            ({ argon2id, pbkdf2, hasSecret }) => hasSecret && (argon2id ?? pbkdf2) === undefined,
          )
          .map(({ file }) => ({
            message: 'Any copy of this file gives away its key.',
            place: { file },
          })),
    ],
  },
  {
    id: 'argon2id-parameters',
    severity: 'error',
    summary:
      'A key file is encrypted with less work than RFC 9106 recommends, or than FIPS mode uses.',
    mend: 'Myelin does not write such files. Find out what did, and replace the key.',
    judges: [
      async (subject) =>
        (await keyFilesOf(subject)).flatMap(({ file, argon2id, pbkdf2 }) => {
          const cost = lowArgon2idCost(argon2id) ?? lowPbkdf2Cost(pbkdf2)
          if (cost === undefined) return []
          return [{ message: `A guess at the passphrase costs only ${cost}.`, place: { file } }]
        }),
    ],
  },
]

/** Says what kind of secret a text holds. */
export function secretIn(text: string): string | undefined {
  return secretForms.find(([, form]) => form.test(text))?.[0]
}

/** Comments count, because a secret that was commented out is still there. */
function secretsInDocuments({ documents, launch, saw }: Judged): Finding[] {
  if (documents.length === 0 && launch === undefined) notApplicable('there is no file')
  return documents.flatMap(({ file, text }) => {
    saw(`searched ${file}`)
    return text
      .split('\n')
      .flatMap((line, at) => {
        const what = secretIn(line)
        const place = { file, line: at + 1 }
        return what === undefined ? [] : [{ message: `This line holds ${what}.`, place }]
      })
      .slice(0, secretsShownMax)
  })
}

function secretsInLaunch({ launch, variablesFile, saw }: Judged): Finding[] {
  if (launch === undefined || variablesFile !== undefined) notApplicable('it is no manifest')
  saw('searched its variables and its command line')
  const variables = [...launch.variables].flatMap(([name, value]) => {
    const [text, { place }] = [writtenIn(value), value]
    if (secretVariables.includes(name))
      return text === '' ? [] : [{ message: `The value of ${name} is written here.`, place }]
    const what = name.startsWith('MYELIN_') ? secretIn(text) : undefined
    return what === undefined ? [] : [{ message: `This variable holds ${what}.`, place }]
  })
  const words = launch.words.flatMap(({ text = '', place }) => {
    const what = secretIn(text) ?? secretIn(withoutReferences(text))
    return what === undefined ? [] : [{ message: `The command line holds ${what}.`, place }]
  })
  return [...variables, ...words]
}

async function openVariablesFile({ variablesFile: file, launch }: Judged) {
  if (file === undefined) notApplicable('it is no file of variables')
  const secret = [...(launch?.variables ?? [])].find(([name, value]) => {
    const text = writtenIn(value)
    return text !== '' && (secretVariables.includes(name) || secretIn(text))
  })
  if (secret === undefined) return undefined
  requireModes()
  return ((await stat(file)).mode & 0o004) !== 0 && { ...readable(file), place: secret[1].place }
}

/** Empty if the value has nothing but references and the signs between them. */
function writtenIn({ text, template = '' }: PlacedText): string {
  const written = withoutReferences(template)
  return text ?? (/[\p{L}\p{N}]/u.test(written) ? written : '')
}

async function openFilesOfHome({
  authorityKeys,
  home = authorityKeys,
  saw,
}: Judged): Promise<Finding[]> {
  if (home === undefined) notApplicable('there is no home')
  if (home === authorityKeys && !existsSync(home)) notApplicable('its keys are not in files')
  requireModes()
  const findings: Finding[] = []
  for (const name of await readdir(home)) {
    const file = join(home, name)
    // A running agent removes files at any time.
    const info = await stat(file).catch((error) =>
      error.code === 'ENOENT' ? undefined : Promise.reject(error),
    )
    if (info === undefined || info.isSocket() || name === '.gitignore') continue
    if ((info.mode & 0o077) === 0) continue
    const mend = `Run: chmod -R go= ${shellWord(home)}`
    findings.push({ ...readable(file), mend, place: { file } })
  }
  saw(`read the permissions in ${home}`)
  return findings
}

function readable(path: string): Finding {
  return { message: `Other users can read ${path}.`, mend: `Run: chmod o= ${shellWord(path)}` }
}

function lowArgon2idCost(cost: unknown): string | undefined {
  if (cost === undefined) return undefined
  const memoryKib = Number(valueAt(cost, ['memoryKib']))
  const passes = Number(valueAt(cost, ['passes']))
  const isEnough =
    memoryKib >= argon2idCostMin.memoryKib && memoryKib * passes >= argon2idCostMin.kibPasses
  return isEnough ? undefined : `${memoryKib} KiB and ${passes} passes`
}

function lowPbkdf2Cost(cost: unknown): string | undefined {
  if (cost === undefined) return undefined
  const iterations = Number(valueAt(cost, ['iterations']))
  return iterations >= keyFileIterationsMin ? undefined : `${iterations} iterations of PBKDF2`
}

async function keyFilesOf(subject: Judged) {
  const { home } = subject
  if (home === undefined) notApplicable('there is no home')
  const names = (await readdir(home)).filter((name) =>
    [keyFileName, staticKeyFileName].includes(name),
  )
  const read = names.map(async (name) => {
    const file = join(home, name)
    const text = await textOf(file, subject)
    try {
      const content: unknown = JSON.parse(text)
      if (typeof valueAt(content, ['secrets']) !== 'string') throw new SyntaxError()
      const [argon2id, pbkdf2] = [valueAt(content, ['argon2id']), valueAt(content, ['pbkdf2'])]
      return { file, argon2id, pbkdf2, hasSecret: name === keyFileName }
    } catch {
      return notChecked(`${file} is not a key file`)
    }
  })
  return await Promise.all(read)
}
