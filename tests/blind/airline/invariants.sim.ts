import { simulation } from '@flotilla/simulator';

// biome-ignore format: one line for each rule
export default simulation('airline', import.meta.resolve('./app.ts'), {}, async (world) => {
	const ids = (rows: readonly Record<string, unknown>[]) => new Set(rows.map(({ id }) => id));
	world.always('a flight counts its free seats', 'flights', 'select * from flights f where seats_left <> (select count(*) from seats where flight_id = f.id and hold_id is null)');
	world.always('no seat or passenger is booked twice on a flight', 'bookings', "select a.* from bookings a join bookings b on a.flight_id = b.flight_id and a.id <> b.id and (a.seat = b.seat or a.passenger = b.passenger) where a.status <> 'cancelled' and b.status <> 'cancelled'");
	world.always('a closed flight has no open booking', 'bookings', "select * from bookings where status = 'confirmed' and flight_id in (select id from closed_flights)");
	world.always('a balance is the sum of its entries, and not negative', 'loyalty', 'select * from accounts a where balance_miles < 0 or balance_miles <> (select sum(miles) from entries where member_id = a.member_id)');
	world.eventually('held seats match the bookings', () => [...ids(world.rows('flights')`select hold_id as id from seats where hold_id is not null`).symmetricDifference(ids(world.rows('bookings')`select hold_id as id from bookings where status <> 'cancelled'`))]);
	world.eventually('spent miles match the upgrades', () => [...ids(world.rows('loyalty')`select id from redemptions where status = 'spent'`).symmetricDifference(ids(world.rows('bookings')`select redemption_id as id from bookings where redemption_id is not null and status <> 'cancelled'`))]);
	await world.runWorkload();
});
