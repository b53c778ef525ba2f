// The reasons for which a node refuses a bundle.

import type { RoomFault } from './bundle-table.ts'
import type { ExaminationFault } from './examination.ts'

/** Why a bundle was refused. */
export type TakeFault =
  | ExaminationFault
  | RoomFault
  | 'node_busy'
  | 'notice_refused'
  | 'fragment_count'
