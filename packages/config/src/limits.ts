// Limits for configuration files and variables. Operators write them, but a mistake, such as a log file named as the
// configuration or a copied YAML bomb, must lead to an error and not to a dead process.

import { kib } from '@myelin/base'

/** Largest configuration file, which has room for more than a thousand peers. */
export const configurationFileBytesMax = 256 * kib

/** Deepest nesting of lists and tables in a file. The settings themselves need three levels. */
export const nestingDepthMax = 32

/** Expansions of YAML aliases per file. This is enough for reuse, and far too few for an entity bomb. */
export const yamlAliasesMax = 100

/** Number of errors that one load reports. The rest is counted. */
export const faultsMax = 100
/** Number of unknown names for which a similar one is searched, because each is compared with all settings. */
export const suggestionsMax = 25

/** Number of items in a list setting, unless the setting has a lower limit. */
export const listItemsMax = 1024

/** Length of a text value in characters. */
export const textLengthMax = 4 * kib
