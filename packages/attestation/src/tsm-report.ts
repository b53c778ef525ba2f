// Reports of SEV-SNP and TDX from Linux (configfs-tsm). Each folder below `report` is one request:
// the kernel answers what is written to `inblob` in `outblob`, and counts writes in `generation`.

import { mkdtemp, readFile, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { decodeCertificate, decodePem } from '@myelin/identity/x509'
import type { Evidence } from './evidence.ts'
import { certificatesMax } from './limits.ts'

/** The calls to the kernel's folder, which tests replace. */
export interface TsmFiles {
  mkdtemp(prefix: string): Promise<string>
  readFile(path: string): Promise<Buffer>
  writeFile(path: string, data: Uint8Array): Promise<void>
  rmdir(path: string): Promise<void>
}

const providers = { 'sev-snp': 'sev_guest', tdx: 'tdx_guest' }

export async function tsmReport(
  kind: keyof typeof providers,
  reportData: Uint8Array,
  files: TsmFiles = { mkdtemp, readFile, writeFile, rmdir },
): Promise<Evidence> {
  const entry = await files.mkdtemp('/sys/kernel/config/tsm/report/myelin-')
  const read = (name: string) => files.readFile(join(entry, name))
  try {
    const provider = String(await read('provider')).trim()
    if (provider !== providers[kind]) throw new Error(`its provider is ${provider}`)
    const before = Number(String(await read('generation')))
    await files.writeFile(join(entry, 'inblob'), Buffer.concat([reportData], 64))
    const report = await read('outblob')
    const certificates = kind === 'sev-snp' ? certificatesIn(await read('auxblob')) : []
    if (Number(String(await read('generation'))) !== before + 1)
      throw new Error('another program has changed the request')
    return { report, certificates }
  } finally {
    await files.rmdir(entry)
  }
}

/** The host's table has a GUID, an offset and a length for each entry, and ends with zeros. */
function certificatesIn(table: Buffer): Uint8Array[] {
  const found: Uint8Array[] = []
  for (let at = 0; at + 24 <= table.length && found.length < certificatesMax; at += 24) {
    const [offset, length] = [table.readUInt32LE(at + 16), table.readUInt32LE(at + 20)]
    if (length === 0) break
    const entry = table.subarray(offset, offset + length)
    // Hosts store DER or PEM, and other things besides certificates.
    found.push(...certificatesOf(entry))
  }
  return found
}

/** Reads PEM, or one certificate in DER. */
export function certificatesOf(bytes: Buffer): Uint8Array[] {
  const pem = decodePem('CERTIFICATE', bytes.toString('latin1'), certificatesMax)
  if (pem.ok && pem.value.length > 0) return [...pem.value]
  return decodeCertificate(bytes).ok ? [bytes] : []
}
