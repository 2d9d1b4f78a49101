-- Every request but a load's pages. The keys share one hash slot.
local records, lock, notes, waiting = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local action, lease, expiring, primary, session = ARGV[1], ARGV[2], ARGV[3] == '1', ARGV[4], ARGV[5]
-- The head is the field without a name. So it cannot outlast its records.
local head = ''

local function get(key, field) return redis.call('HGET', key, field) or '' end

-- A promoted or restarted server may lack the lock that a leader still trusts. A commit names no primary.
if primary ~= '' and get(notes, 'primary') ~= primary then
  if expiring then redis.call('SET', waiting, '', 'PX', lease) else redis.call('SET', waiting, '') end
  redis.call('HSET', notes, 'primary', primary, 'wait', lease .. ' ' .. primary)
end

-- A stamp begins with its key's lease, and changes with each renewal.
local function stampOf(key)
  if redis.call('EXISTS', key) == 0 then return '' end
  if key == lock then return get(lock, 'stamp') end
  local stamp = get(notes, 'wait')
  return string.match(stamp, ' (.*)') == get(notes, 'primary') and stamp or ''
end

if action == 'look' then -- its caller has seen these two stamps unchanged for their leases
  if ARGV[5] ~= '' and ARGV[5] == stampOf(lock) then redis.call('DEL', lock) end
  if ARGV[6] ~= '' and ARGV[6] == stampOf(waiting) then redis.call('DEL', waiting) end
end
local owner, renewal, holder = get(lock, 'session'), get(lock, 'renewal'), get(lock, 'holder')
if owner == '' and redis.call('EXISTS', waiting) == 1 then owner = 'unknown' end

if action == 'look' then
  return {owner, renewal, holder, get(records, head), get(notes, 'missed'), stampOf(lock), stampOf(waiting)}
end

local takes = action == 'take' and owner == ''
if not takes and (owner ~= session or owner == '') then return 0 end

if action == 'free' then
  redis.call('DEL', lock)
elseif action == 'commit' then
  local stored, after, next, deletions = get(records, head), ARGV[6], ARGV[7], tonumber(ARGV[8])
  -- A repeat writes again, because WAIT covers only the writes of its own connection.
  if stored ~= after and stored ~= next then return 0 end
  -- These two change nothing. They fail without memory or permission, and the later ones then cannot.
  redis.call('HSET', records, head, stored)
  redis.call('HDEL', notes, '')
  for i = 9, 8 + deletions do redis.call('HDEL', records, ARGV[i]) end
  for i = 9 + deletions, #ARGV, 2 do redis.call('HSET', records, ARGV[i], ARGV[i + 1]) end
  redis.call('HSET', records, head, next)
else -- take or hold
  -- Redis undoes nothing, so a missing permission must show before the lock is deleted. After a first write, which
  -- changes nothing here, a script may also exceed maxmemory.
  redis.call('HDEL', notes, '')
  redis.call('HSET', notes, 'primary', primary)
  if expiring then redis.call('PEXPIRE', lock, lease) else redis.call('DEL', lock) end -- PERSIST needs another right
  renewal = (tonumber(renewal) or 0) + 1
  redis.call('HSET', lock, 'session', session, 'renewal', renewal, 'holder', ARGV[6] ~= '' and ARGV[6] or holder,
    'stamp', lease .. ' ' .. session .. ' ' .. renewal)
  if expiring then redis.call('PEXPIRE', lock, lease) end
end
return 1
