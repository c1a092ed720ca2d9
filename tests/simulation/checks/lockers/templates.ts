import { z } from 'zod';
import { lockersApp } from './lockers.ts';

const Locker = z.object({ id: z.int(), credit: z.string() });

export default lockersApp({
	add: async (t) =>
		(await t.one(Locker)`insert into lockers default values returning id, credit`).id,
	find: (t, id) => t.first(Locker)`select id, credit from lockers where id = ${id}`,
	setCredit: (t, id, credit, least) =>
		t.run`update lockers set credit = ${credit} where id = ${id} and credit >= ${least}`,
	set: (t, id, values) =>
		'state' in values
			? t.run`update lockers set state = ${values.state} where id = ${id}`
			: t.run`update lockers set label = ${values.label} where id = ${id}`,
	addTip: (t, total) => t.run`
		insert into tips (jar, total) values (${'main'}, ${total})
		on conflict (jar) do update set total = tips.total + excluded.total, updated_at = now()`,
});
