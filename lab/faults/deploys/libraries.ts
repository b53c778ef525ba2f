// The libraries that the application installs beside Myelin. `npm run install:servers -- --build` installs them.

import { join } from 'node:path'
import { toolsFolder } from '@myelin/testkit'

const folder = join(toolsFolder(), 'research-agent')

export const libraries = {
  folder,
  openTelemetry: join(folder, 'node_modules', '@opentelemetry'),
  /** For PYTHONPATH. */
  python: join(folder, 'python'),
  instrument: join(folder, 'python', 'bin', 'opentelemetry-instrument'),
}
