import type { SharedRates } from 'flotilla/engine';
import type { RedisConnection } from './connection.ts';

// Each key holds the time at which its client has the whole rate again, and expires a second later.
const TAKE = `
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local grants = {}
for index, key in ipairs(KEYS) do
	local wanted, interval, burst = unpack(ARGV, 3 * index - 2, 3 * index)
	local used = math.max(0, (redis.call('get', key) or 0) - now)
	local granted = math.min(wanted, math.max(0, burst - math.ceil(used / interval)))
	used = used + granted * interval
	if granted > 0 then
		redis.call('set', key, string.format('%.0f', now + used), 'px', math.ceil(used / 1000) + 1000)
	end
	grants[index] = { granted, used }
end
return grants`;

/** Counts rates in keys that begin with `prefix`, with one round trip for all claims. */
export function redisRates(connection: RedisConnection, prefix: string): SharedRates {
	return {
		maintain: async () => void (await connection.run(TAKE, [], [])),
		async take(claims) {
			const keys = claims.map(({ key }) => `${prefix}${key}`);
			const values = claims.flatMap(({ wanted, intervalUs, burst }) => [wanted, intervalUs, burst]);
			const grants = (await connection.run(TAKE, keys, values)) as readonly unknown[];
			return claims.map(({ key }, index) => {
				const [granted, usedUs] = grants[index] as readonly [number, number];
				return { key, granted, usedUs };
			});
		},
		close: async () => connection.close(),
	};
}
