// Which of the files that settings name go into a backup.

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { filesInUse, missingFiles } from '@myelin/node'
import { fileKinds } from '../../../agent/src/backup/named-files.ts'
import { mergeConfiguration } from '../../../agent/src/configuration/configuration.ts'
import { declaredSettings } from '../../../agent/src/configuration/declared-settings.ts'
import { isPathSetting } from '../../../agent/src/requirements/own-files.ts'

const configured = (content: object) =>
  mergeConfiguration({ files: [{ name: 'test', content }] }).value

test('every setting that is a path says what a backup does with it', () => {
  const paths = [...declaredSettings().leaves.keys()].filter(
    (path) => isPathSetting(path) || /(?:File|Folder)$/.test(path),
  )
  assert.deepEqual(Object.keys(fileKinds).sort(), paths.sort())
})

test('a backup has the files for evidence, and no file with a private key', async () => {
  const configuration = configured({
    certificates: { evidenceChainFile: 'vcek.pem', evidenceCollateralFile: 'intel.json' },
    tls: { certificateFile: 'both.pem', keyFile: 'both.pem' },
  })
  const { settings } = await filesInUse('absent', { configuration, files: [] })
  assert.deepEqual(settings, [resolve('vcek.pem'), resolve('intel.json')])
})

test('a file is missing only if the agent would read it there', () => {
  const configuration = configured({
    certificates: {
      evidenceChainFile: 'absent.pem',
      evidenceCommand: 'attest',
      anchorsFile: import.meta.filename,
    },
    log: { file: 'absent.log' },
  })
  assert.deepEqual(
    missingFiles(configuration).map(({ setting }) => setting),
    ['certificates.evidenceChainFile'],
  )
})
