import { simulation } from '@flotilla/simulator';

export default simulation('expenses', import.meta.resolve('./app.ts'), {}, async (world) => {
	const exceeded = 'select * from budgets where reserved_minor + spent_minor > limit_minor';
	world.always('no budget is exceeded', 'budgets', exceeded);
	const sum = 'select sum(amount_minor) from items where claim_id = c.claim_id';
	world.always('items add up', 'claims', `select * from claims c where total_minor <> (${sum})`);
	const live = 'select claim_id from submissions where denial is null';
	world.always('a claim is paid once', 'claims', `${live} group by claim_id having count(*) > 1`);
	const [budgets, claims] = [world.rows('budgets'), world.rows('claims')];
	const used = () => budgets`select * from reservations where state <> 'released'`;
	const lost = () => claims`select id from submissions where denial is not null`;
	world.eventually('budget returns', () => used().filter((r) => lost().some((s) => s.id === r.id)));
	await world.runWorkload();
});
