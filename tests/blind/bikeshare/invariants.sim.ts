import { simulation } from '@flotilla/simulator';

export default simulation('bikeshare', import.meta.resolve('./app.ts'), {}, async (world) => {
	const taken = 'select count(*) from bikes where station_id = s.id';
	world.always('docks suffice', 'bikes', `select * from stations s where capacity < (${taken})`);
	const sum = 'select sum(amount_minor) from entries where rider = w.rider';
	world.always('it adds up', 'wallets', `select * from wallets w where balance_minor <> (${sum})`);
	const twice = 'select reference from entries group by reference having count(*) > 1';
	world.always('a payment or a fare is booked once', 'wallets', twice);
	const [rides, wallets] = [world.rows('rides'), world.rows('wallets')];
	const held = () => wallets`select ride_id as id from deposits where state = 'held'`;
	const over = () => rides`select id from rides where state in ('failed', 'ended')`;
	world.eventually('deposits end', () => held().filter((d) => over().some((r) => r.id === d.id)));
	await world.runWorkload();
});
