// Trains torchvision's ResNet-18, which has BatchNorm, for two rounds from Python. Fails unless the weights after
// each round are the weighted mean that PyTorch computes from the same updates.
//
//   npm run lab -- resnet [-- --private]

import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { environment } from '../../../sdks/compliance/environment.ts'
import { pythonWith } from '../science-python.ts'

const python = pythonWith('torch', ['pytorch-cpu', 'torchvision'])
using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-resnet-'))
const own = {
  PYTHONPATH: join(import.meta.dirname, '../../../sdks/python/src'),
  PYTHONDONTWRITEBYTECODE: '1',
  XDG_DATA_HOME: folder.path,
}
const words = [join(import.meta.dirname, 'train.py'), ...process.argv.slice(2)]
const env = { ...process.env, ...environment, ...own }
process.exitCode = spawnSync(python, words, { env, stdio: 'inherit' }).status ?? 1
