// The scripts of a retained topic in Redis. A script stops all other clients, so each does a bounded
// amount of work. One that has left publications to delete says so, and its caller goes on.

import { brokerPageMax, pageBytesMax, trimBytesMax, trimEntriesMax } from '../limits.ts'

/** The answer of a script that has only deleted publications, and has to run again. */
export const trimming = -1

/** Every script begins with this. ARGV[1] is the key of the stream. */
const prelude = `
local stream, meta = ARGV[1], ARGV[1] .. ':meta'
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function whole(number) return string.format('%.0f', number) end
local function create(bytesMax, keepMs)
  redis.call('HSET', meta, 'bytesMax', bytesMax, 'keepMs', keepMs)
  if redis.call('HSETNX', meta, 'created', whole(now)) == 1 then
    redis.call('UNLINK', stream)
    redis.call('HSET', meta, 'last', 0, 'lastMs', whole(now), 'bytes', 0)
  end
end
local function trim()
  local known = redis.call('HMGET', meta, 'bytes', 'bytesMax', 'keepMs')
  local ids, freed, from, isDone = {}, 0, '-', false
  while #ids < ${trimEntriesMax} and freed < ${trimBytesMax} do
    local oldest = redis.call('XRANGE', stream, from, '+', 'COUNT', 1)[1]
    isDone = not oldest or known[1] - freed <= tonumber(known[2])
      and tonumber(string.match(oldest[1], '%-(%d+)')) > now - known[3]
    if isDone then break end
    ids[#ids + 1], freed, from = oldest[1], freed + #oldest[2][2], '(' .. oldest[1]
  end
  if #ids > 0 then
    redis.call('XDEL', stream, unpack(ids))
    redis.call('HINCRBY', meta, 'bytes', whole(-freed))
  end
  return isDone
end`

export const retainScript = `${prelude}
create(ARGV[2], ARGV[3])
redis.call('PEXPIRE', stream, ARGV[3])
return 1`

export const deleteScript = `return redis.call('UNLINK', ARGV[1], ARGV[1] .. ':meta')`

/** Returns the cursor, and 1 if the topic is within its limits. */
export const appendScript = `${prelude}
if redis.call('EXISTS', meta) == 0 then create(ARGV[2], ARGV[3]) end
if redis.call('EXISTS', stream) == 0 then redis.call('HSET', meta, 'bytes', 0) end
local known = redis.call('HMGET', meta, 'last', 'lastMs', 'keepMs')
local cursor, timeMs = known[1] + 1, whole(math.max(now, tonumber(known[2])))
redis.call('XADD', stream, whole(cursor) .. '-' .. timeMs, 'sealed', ARGV[4])
redis.call('HSET', meta, 'last', whole(cursor), 'lastMs', timeMs)
redis.call('HINCRBY', meta, 'bytes', #ARGV[4])
redis.call('PEXPIRE', stream, known[3])
return { cursor, trim() and 1 or 0 }`

/** ARGV[2] is a cursor, or `now`. Returns the extent, the id of that entry, and those behind it. */
export const readScript = `${prelude}
local known = redis.call('HMGET', meta, 'created', 'last')
if not known[1] then return false end
if not trim() then return ${trimming} end
local after = ARGV[2] == 'now' and known[2] or ARGV[2]
local oldest = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1]
local anchor = redis.call('XRANGE', stream, after, after, 'COUNT', 1)[1]
local entries, bytes, from = {}, 0, whole(after + 1)
while #entries < ${brokerPageMax} and bytes < ${pageBytesMax} do
  local entry = redis.call('XRANGE', stream, from, '+', 'COUNT', 1)[1]
  if not entry then break end
  entries[#entries + 1] = { entry[1], entry[2][2] }
  bytes, from = bytes + #entry[2][2], '(' .. entry[1]
end
return { known[1], known[2], oldest and oldest[1] or '', anchor and anchor[1] or '', entries }`

/** Returns the id of the oldest entry, the last cursor and the size. */
export const contentsScript = `${prelude}
if redis.call('EXISTS', meta) == 0 then return false end
if not trim() then return ${trimming} end
local known = redis.call('HMGET', meta, 'last', 'bytes')
local oldest = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1]
return { oldest and oldest[1] or '', known[1], oldest and known[2] or '0' }`
