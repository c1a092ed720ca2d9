import { simulation } from '@flotilla/simulator';

// biome-ignore format: one line for each rule
export default simulation('helpdesk', import.meta.resolve('./app.ts'), {}, async (world) => {
	const ids = (rows: readonly Record<string, unknown>[]) => new Set(rows.map(({ id }) => id));
	world.always('the load of an agent is exact and within capacity', 'agents', 'select * from agents a where open_tickets > capacity or open_tickets <> (select count(*) from assignments where agent_id = a.id)');
	world.always('the work on a ticket adds up, within its budget', 'tickets', 'select * from tickets t where worked_hours > budget_hours or worked_hours <> (select coalesce(sum(hours), 0) from work_entries where ticket_id = t.id)');
	world.always('prepaid hours add up', 'hours', 'select * from accounts a where available_hours < 0 or available_hours <> bought_hours + (select count(*) from sla_credits where customer = a.customer) - (select coalesce(sum(coalesce(used_hours, hours)), 0) from reservations where customer = a.customer)');
	world.always('a closed ticket has had an agent', 'tickets', "select * from tickets where status in ('resolved', 'closed') and agent_id is null");
	world.eventually('tickets and agents agree on assignments', () => [...ids(world.rows('agents')`select ticket_id || ':' || coalesce(agent_id, 0) as id from assignments`).symmetricDifference(ids(world.rows('tickets')`select id || ':' || coalesce(agent_id, 0) as id from tickets where status in ('queued', 'assigned')`))]);
	world.eventually('exactly the unfinished tickets reserve hours', () => [...ids(world.rows('hours')`select ticket_id as id from reservations where used_hours is null`).symmetricDifference(ids(world.rows('tickets')`select id from tickets where status not in ('closed', 'withdrawn')`))]);
	world.eventually('no ticket waits while an agent has room', () => world.rows('agents')`select * from assignments where agent_id is null and exists (select 1 from agents where open_tickets < capacity)`);
	await world.runWorkload();
});
