import { simulation } from '@flotilla/simulator';

// biome-ignore format: one line for each rule
export default simulation('clinic', import.meta.resolve('./app.ts'), {}, async (world) => {
	const ids = (rows: readonly Record<string, unknown>[]) => new Set(rows.map(({ id }) => id));
	const unmatched = (rows: readonly Record<string, unknown>[]) => [...ids(rows).symmetricDifference(ids(world.rows('visits')`select id from visits where status <> 'cancelled'`))];
	world.always('no therapist has overlapping slots', 'calendar', 'select a.* from slots a join slots b on a.therapist = b.therapist and a.id <> b.id and b.starts_at_ms - a.starts_at_ms between 0 and a.minutes * 60000 - 1');
	world.always('the sessions of a referral add up', 'referrals', 'select * from referrals r where sessions_left < 0 or sessions - sessions_left <> (select count(*) from uses where referral_id = r.id)');
	world.always('an approved referral stays approved', 'referrals', "select * from referrals where approved_at_ms is not null and status <> 'approved'");
	world.always('a patient who checked in has attended', 'visits', "select * from visits where checked_in_at_ms is not null and status <> 'attended'");
	world.eventually('sessions are used by exactly the visits that count', () => unmatched(world.rows('referrals')`select visit_id as id from uses`));
	world.eventually('slots are held by their visits', () => [...ids(world.rows('calendar')`select visit_id as id from slots where visit_id is not null`).difference(ids(world.rows('visits')`select id from visits where status <> 'cancelled'`))]);
	world.whenIdle('a booked visit holds its slot', () => [...ids(world.rows('visits')`select id from visits where status = 'booked'`).difference(ids(world.rows('calendar')`select visit_id as id from slots`))]);
	await world.runWorkload();
});
