// `queues` has all claims as "LOCK TOKEN ID JSON" with one score, so Redis sorts them by lock and token. `entries` finds
// a claim by its id, and `expiries` by its end.
const QUEUES = `
local queues, entries, expiries, counter = unpack(KEYS)
local id, lock, lasts, json = unpack(ARGV)
local function first(lock)
	local entry = redis.call('zrangebylex', queues, '[' .. lock .. ' ', '(' .. lock .. '!', 'limit', 0, 1)[1]
	return entry and entry:match('^%S+ %S+ (%S+)')
end
local function drop(id)
	redis.call('zrem', expiries, id)
	local entry = redis.call('hget', entries, id)
	if not entry then return end
	redis.call('hdel', entries, id)
	redis.call('zrem', queues, entry)
	local successor = first(entry:match('^%S+'))
	if successor then redis.call('publish', queues, successor) end
end
`;

/** Drops the expired claims, before a script looks at any. */
const START = `${QUEUES}
local time = redis.call('time')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
for _, id in ipairs(redis.call('zrangebyscore', expiries, 0, now)) do drop(id) end
`;

/** The ends of the names of the keys that every script gets. The first is also the channel that wakes waiters. */
export const LOCK_KEYS: readonly string[] = ['queues', 'entries', 'expiries', 'token'];

/** Returns the token and the number of claims ahead. The clock keeps tokens growing when the counter was lost. */
export const TAKE: string = `${START}
local token = string.format('%016.0f', math.max((redis.call('get', counter) or 0) + 1, time[1] * 1000000 + time[2]))
local ahead = redis.call('zlexcount', queues, '[' .. lock .. ' ', '(' .. lock .. '!')
local entry = table.concat({ lock, token, id, json }, ' ')
redis.call('set', counter, token)
redis.call('zadd', queues, 0, entry)
redis.call('hset', entries, id, entry)
redis.call('zadd', expiries, now + lasts, id)
return { token, ahead }`;

/** Returns the id of the holder. */
export const HOLDER: string = `${START} return first(lock)`;

/** Returns 1, or 0 when the claim is gone. */
export const RENEW: string = `${START}
redis.call('zadd', expiries, 'xx', now + lasts, id)
return redis.call('hexists', entries, id)`;

/** Leaves expired claims to the polls of the waiters behind them. */
export const RELEASE: string = `${QUEUES} drop(id)`;

/** Returns the members of `queues`. */
export const LIST: string = `${START} return redis.call('zrange', queues, 0, -1)`;
