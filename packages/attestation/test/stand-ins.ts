// Hardware for tests: a software TPM whose endorsement key openssl has certified, and a chip of AMD.

import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, hash, sign, X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { softwareTpm } from '../../keystore/test/software-tpm.ts'

/** What the TCG's profile asks of the certificate of an endorsement key. */
const profile = (purpose: string) => `basicConstraints=critical,CA:FALSE
keyUsage=critical,keyEncipherment
extendedKeyUsage=${purpose}
subjectAltName=critical,dirName:tpm
[tpm]
a.2.23.133.2.1=id:00001014
b.2.23.133.2.2=swtpm
`

export async function certifiedTpm(purpose = '2.23.133.8.1') {
  const { tcti } = await softwareTpm()
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-maker-'))
  after(() => rmSync(cwd, { recursive: true }))
  const env = { PATH: process.env.PATH, TPM2TOOLS_TCTI: tcti }
  const run = (line: string) => {
    const [program = '', ...words] = line.split(' ')
    return String(execFileSync(program, words, { cwd, env, stdio: 'pipe', timeout: 60_000 }))
  }
  writeFileSync(join(cwd, 'profile'), profile(purpose))
  run('tpm2 createek -G rsa -c ek.ctx -f pem -u ek.pem')
  run('tpm2 flushcontext -t')
  run(
    'openssl req -x509 -newkey rsa:2048 -nodes -keyout maker.key -out maker.pem -subj /CN=Maker -days 30',
  )
  run(
    'openssl x509 -new -subj / -force_pubkey ek.pem -CA maker.pem -CAkey maker.key -extfile profile -days 30 -outform der -out ek.der',
  )
  run(
    `tpm2 nvdefine 0x1c00002 -s ${statSync(join(cwd, 'ek.der')).size + 20} -a ownerwrite|ownerread|authread|no_da`,
  )
  writeFileSync(join(cwd, 'ek.der'), Buffer.alloc(20, 0xff), { flag: 'a' })
  run('tpm2 nvwrite 0x1c00002 -C o -i ek.der')
  const root = new X509Certificate(readFileSync(join(cwd, 'maker.pem'))).raw
  return { tcti, root, run, path: (name: string) => join(cwd, name) }
}

/** SHA-256 over index and value of the registers 0, 2, 4 and 7 of a TPM that has measured nothing. */
export const freshTpm = hash(
  'sha256',
  Buffer.concat([0, 2, 4, 7].map((index) => Buffer.concat([Buffer.of(index)], 33))),
)

/** A chip of AMD with its own root, which signs reports as the firmware's specification says. */
export function amdChip() {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-amd-'))
  after(() => rmSync(cwd, { recursive: true }))
  const run = (line: string) => execFileSync('openssl', line.split(' '), { cwd, stdio: 'pipe' })
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' })
  writeFileSync(join(cwd, 'chip.pem'), publicKey.export({ type: 'spki', format: 'pem' }))
  writeFileSync(join(cwd, 'profile'), `1.3.6.1.4.1.3704.1.4=DER:${'07'.repeat(64)}\n`)
  run('req -x509 -newkey rsa:2048 -nodes -keyout ark.key -out ark.pem -subj /CN=ARK -days 30')
  const vcek = run(
    'x509 -new -subj /CN=VCEK -force_pubkey chip.pem -CA ark.pem -CAkey ark.key -extfile profile -days 30 -outform der',
  )
  const report = (reportData: Uint8Array, rules = 0) => {
    const bytes = Buffer.alloc(0x4a0).fill(0xab, 0x90, 0xc0).fill(7, 0x1a0, 0x1e0)
    bytes.writeUInt32LE(2, 0)
    bytes.writeUInt32LE(rules, 8)
    bytes.writeUInt32LE(1, 0x34)
    bytes.set(reportData, 0x50)
    const signature = sign('sha384', bytes.subarray(0, 0x2a0), {
      key: privateKey,
      dsaEncoding: 'ieee-p1363',
    })
    bytes.set(signature.subarray(0, 48).reverse(), 0x2a0)
    bytes.set(signature.subarray(48).reverse(), 0x2a0 + 72)
    return bytes
  }
  const root = new X509Certificate(readFileSync(join(cwd, 'ark.pem'))).raw
  return { vcek, root, report, measurement: 'ab'.repeat(48) }
}
