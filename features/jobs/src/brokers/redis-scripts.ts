// The scripts that keep the records of jobs and their lists in step, inside Redis. The first argument of
// each is the prefix of all keys:
//
//   job:NAME                 hash: revision, sealed record, its extension, and the fields by which it is filed
//   values:NAME              hash: what is too large for the record
//   list:STATE[:QUEUE]       all jobs by age
//   wait:SOURCE.LANE:QUEUE   waiting jobs by priority and age; lanes:QUEUE names those that have any
//   due                      jobs by the time at which somebody must look at them
//   wake                     the same for jobs with a journal, which earlier versions cannot open
//   shifts, held:WORKER      the heartbeats of workers, and their running jobs
//   idle:QUEUE               the workers whose last pick has left them room
//   document:NAME            a certificate or a revocation list; `documents` has their times
//   register:NAME            hash: revision and sealed value (registers.ts)
//   flags                    the set of flags.ts
//
// Picking moves a job from `wait` to `due`, from where it comes back unless it begins. The channel
// waiting:QUEUE names the lane of a new job, or the idle worker that is to take it. An empty message wakes all.
//
// A small new job that waits alone is sent to the chosen worker on offer:WORKER, which saves the pick and its sync.
// It stays in `wait` meanwhile, so nothing depends on the offer. Earlier versions do not listen there.
// A second job is announced too, so that the worker picks a burst together.

import { journalLane } from '../limits.ts'
import { commonSource } from './broker.ts'

const common = `
local p = ARGV[1]
local call = redis.call
local function now()
  local time = call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
local function filed(name)
  local f = call('HMGET', p .. 'job:' .. name, 'revision', 'queue', 'state', 'rank', 'priority', 'lane', 'shift')
  return { revision = f[1] or '0', queue = f[2], state = f[3], rank = f[4], priority = f[5], lane = f[6], shift = f[7] }
end
local function timed(lane)
  return p .. (lane and tonumber(string.match(lane, '%.(%d+)')) >= ${journalLane} and 'wake' or 'due')
end
local function stored(names)
  local all = {}
  for _, name in ipairs(names) do
    local f = call('HMGET', p .. 'job:' .. name, 'revision', 'sealed', 'extension')
    if f[1] then all[#all + 1] = { name, f[1], f[2] or '', f[3] or '' }
    else call('ZREM', p .. 'due', name) call('ZREM', p .. 'wake', name) end
  end
  return all
end
local function choose(queue, offer)
  local chosen = call('SPOP', p .. 'idle:' .. queue)
  if chosen and offer and call('PUBSUB', 'NUMSUB', p .. 'offer:' .. chosen)[2] > 0 then
    call('PUBLISH', p .. 'offer:' .. chosen, offer)
    chosen = ''
  end
  return chosen and call('PUBLISH', p .. 'waiting:' .. queue, 'worker ' .. chosen)
end
local function enqueue(f, offer)
  call('ZADD', p .. 'wait:' .. f.lane .. ':' .. f.queue, f.priority, f.rank)
  local isFirst = call('SADD', p .. 'lanes:' .. f.queue, f.lane) == 1
  local lane = string.match(f.lane, '^${commonSource}%.(%d+)')
  if lane == '0' and choose(f.queue, offer) then return end
  local isSecond = lane == '0' and call('ZCARD', p .. 'wait:' .. f.lane .. ':' .. f.queue) == 2
  if isFirst or isSecond or not lane then call('PUBLISH', p .. 'waiting:' .. f.queue, lane and 'lane ' .. lane or '') end
end
local function unfile(name, f)
  call('ZREM', timed(f.lane), name)
  call('ZREM', p .. 'list:' .. f.state, f.rank)
  call('ZREM', p .. 'list:' .. f.state .. ':' .. f.queue, f.rank)
  if f.state == 'running' then call('SREM', p .. 'held:' .. f.shift, name) end
  if f.state ~= 'waiting' then return end
  local key = p .. 'wait:' .. f.lane .. ':' .. f.queue
  call('ZREM', key, f.rank)
  if call('EXISTS', key) == 0 then call('SREM', p .. 'lanes:' .. f.queue, f.lane) end
end
local states = { 'waiting', 'delayed', 'running', 'done', 'dead', 'cancelled' }
`

/** Hexadecimal digits of the age, which come before the name in the members of lists. */
export const seqDigits = 14

export const scripts = {
  // A full Redis refuses a script whose first write adds something. So it takes no new jobs, and finishes the others.
  // ARGV[15] is set for a job that was offered, and tells whether its worker stays idle. The flags of pause and limit follow.
  commit: `${common}
local name, revision, sealed, due, revokes, drops = ARGV[2], ARGV[3], ARGV[4], ARGV[11], ARGV[12], tonumber(ARGV[13])
local f = { queue = ARGV[5], state = ARGV[6], rank = ARGV[7] .. name, priority = ARGV[8], lane = ARGV[9], shift = ARGV[10] }
local old, isOffered, waiting = filed(name), ARGV[15] ~= '', p .. 'wait:${commonSource}.0:' .. f.queue
local function isOpen(lanes)
  return call('SCARD', p .. 'lanes:' .. f.queue) == lanes
    and call('SISMEMBER', p .. 'flags', ARGV[16]) + call('SISMEMBER', p .. 'flags', ARGV[17]) == 0
end
if old.revision ~= revision then return 0 end
if isOffered and not (isOpen(1) and call('ZRANGE', waiting, 0, 0)[1] == old.rank) then return 0 end
if old.state then unfile(name, old) else call('SADD', p .. 'queues', f.queue) end
local next = call('INCR', p .. 'revision')
local digits = string.format('%d', next)
call('HSET', p .. 'job:' .. name, 'revision', digits, 'sealed', sealed, 'queue', f.queue, 'state', f.state,
  'rank', f.rank, 'priority', f.priority, 'lane', f.lane, 'shift', f.shift, 'extension', ARGV[14])
for i = 18, 17 + drops do call('HDEL', p .. 'values:' .. name, ARGV[i]) end
for i = 18 + drops, #ARGV, 2 do call('HSET', p .. 'values:' .. name, ARGV[i], ARGV[i + 1]) end
call('ZADD', p .. 'list:' .. f.state, 0, f.rank)
call('ZADD', p .. 'list:' .. f.state .. ':' .. f.queue, 0, f.rank)
if due ~= '' then call('ZADD', timed(f.lane), due, name) end
if f.state == 'waiting' then
  local mayOffer = not old.state and #ARGV == 17 and isOpen(0)
  enqueue(f, mayOffer and table.concat({ name, digits, #ARGV[14], ARGV[14] .. sealed }, ' '))
end
if ARGV[15] == 'idle' then call('SADD', p .. 'idle:' .. f.queue, f.shift) end
if isOffered and call('EXISTS', waiting) == 1 then choose(f.queue) end
if f.state == 'running' then
  call('SADD', p .. 'held:' .. f.shift, name)
  call('HSETNX', p .. 'shifts', f.shift, '')
end
if revokes ~= '' then call('PUBLISH', p .. 'shift:' .. revokes, name) end
call('PUBLISH', p .. 'job:' .. name, digits .. ' ' .. sealed)
return next`,

  remove: `${common}
local name = ARGV[2]
local f = filed(name)
if f.revision ~= ARGV[3] then return 0 end
unfile(name, f)
call('UNLINK', p .. 'job:' .. name, p .. 'values:' .. name)
for _, state in ipairs(states) do
  if call('EXISTS', p .. 'list:' .. state .. ':' .. f.queue) == 1 then return 1 end
end
call('SREM', p .. 'queues', f.queue)
return 1`,

  pick: `${common}
local queue, count, lanes, excluded, worker = ARGV[2], tonumber(ARGV[3]), ARGV[4], ARGV[5], ARGV[8]
local heads, names = {}, {}
local function look(lane)
  local key = p .. 'wait:' .. lane .. ':' .. queue
  local head = call('ZRANGE', key, 0, 0, 'WITHSCORES')
  heads[lane] = head[1] and { key = key, rank = head[1], priority = tonumber(head[2]) }
  if not head[1] then call('SREM', p .. 'lanes:' .. queue, lane) end
end
for _, lane in ipairs(call('SMEMBERS', p .. 'lanes:' .. queue)) do
  local source, number = string.match(lane, '(%x+)%.(%d+)')
  if string.sub(lanes, number + 1, number + 1) == '1' and not string.find(excluded, source, 1, true) then look(lane) end
end
if next(heads) and call('SISMEMBER', p .. 'flags', ARGV[7]) == 1 then return { {}, 0 } end
local back = next(heads) and now() + ARGV[6]
while #names < count and next(heads) do
  local lane, best
  for at, head in pairs(heads) do
    if not best or head.priority < best.priority or (head.priority == best.priority and head.rank < best.rank) then
      lane, best = at, head
    end
  end
  names[#names + 1] = string.sub(best.rank, ${seqDigits + 1})
  call('ZREM', best.key, best.rank)
  call('ZADD', timed(lane), back, names[#names])
  look(lane)
end
if #names < count then
  redis.pcall('SADD', p .. 'idle:' .. queue, worker)
else
  call('SREM', p .. 'idle:' .. queue, worker)
  if heads['${commonSource}.0'] then choose(queue) end
end
return { stored(names), #names == count and 1 or 0 }`,

  passOn: `${common}
call('SREM', p .. 'idle:' .. ARGV[2], ARGV[3])
if call('EXISTS', p .. 'wait:${commonSource}.0:' .. ARGV[2]) == 1 then choose(ARGV[2]) end`,

  due: `${common}
local time, key = now(), p .. ARGV[4]
local names = call('ZRANGEBYSCORE', key, '-inf', time, 'LIMIT', 0, ARGV[2])
for _, name in ipairs(names) do
  call('ZREM', key, name)
  call('ZADD', key, time + ARGV[3], name)
end
return { stored(names), call('ZRANGE', key, 0, 0, 'WITHSCORES')[2] }`,

  putBack: `${common}
local name, delay, source = ARGV[2], tonumber(ARGV[3]), ARGV[4]
local f = filed(name)
if call('ZREM', timed(f.lane), name) == 0 or not f.state or f.state == 'running' then return end
if f.state ~= 'waiting' or delay > 0 then return call('ZADD', timed(f.lane), now() + delay, name) end
if source then
  f.lane = source .. string.match(f.lane, '%.%d+')
  call('HSET', p .. 'job:' .. name, 'lane', f.lane)
end
enqueue(f)`,

  list: `${common}
local queue, wanted, before, limit = ARGV[2], ARGV[3], ARGV[4], tonumber(ARGV[5])
local ranks, names = {}, {}
for _, state in ipairs(wanted == '' and states or { wanted }) do
  local key = p .. 'list:' .. state .. (queue == '' and '' or ':' .. queue)
  for _, rank in ipairs(call('ZREVRANGEBYLEX', key, before, '-', 'LIMIT', 0, limit)) do ranks[#ranks + 1] = rank end
end
table.sort(ranks, function(a, b) return a > b end)
for i = 1, math.min(limit, #ranks) do names[i] = string.sub(ranks[i], ${seqDigits + 1}) end
return stored(names)`,

  counts: `${common}
local all = {}
for i, queue in ipairs(call('SMEMBERS', p .. 'queues')) do
  all[i] = { queue, call('ZRANGE', p .. 'list:waiting:' .. queue, 0, 0)[1] or '' }
  for j, state in ipairs(states) do all[i][j + 2] = call('ZCARD', p .. 'list:' .. state .. ':' .. queue) end
end
return all`,

  swapRegister: `
local key = ARGV[1] .. 'register:' .. ARGV[2]
if (redis.call('HGET', key, 'revision') or '0') ~= ARGV[3] then return 0 end
redis.call('DEL', key)
if ARGV[4] == '' then return 1 end
redis.call('HSET', key, 'revision', string.format('%d', redis.call('INCR', ARGV[1] .. 'revision')), 'sealed', ARGV[4])
return 1`,

  beatWhenFull: `
redis.call('HDEL', ARGV[1] .. 'shifts', ARGV[2])
redis.call('HSET', ARGV[1] .. 'shifts', ARGV[2], ARGV[3])`,

  setFlag: `
redis.call('SREM', ARGV[1] .. 'flags', ARGV[2])
if ARGV[3] == '1' then redis.call('SADD', ARGV[1] .. 'flags', ARGV[2]) end`,

  // Keys with a time to live could be evicted. The first write is a removal, so that a full Redis takes a revocation.
  putDocument: `${common}
call('UNLINK', p .. 'document:' .. ARGV[2])
for _, name in ipairs(call('ZRANGEBYSCORE', p .. 'documents', '-inf', now(), 'LIMIT', 0, 16)) do
  call('UNLINK', p .. 'document:' .. name)
  call('ZREM', p .. 'documents', name)
end
call('SET', p .. 'document:' .. ARGV[2], ARGV[3])
call('ZADD', p .. 'documents', ARGV[4], ARGV[2])`,

  drop: `
redis.call('SREM', ARGV[1] .. 'idle:' .. ARGV[3], ARGV[2])
if redis.call('EXISTS', ARGV[1] .. 'held:' .. ARGV[2]) == 0 then redis.call('HDEL', ARGV[1] .. 'shifts', ARGV[2]) end`,
} as const
