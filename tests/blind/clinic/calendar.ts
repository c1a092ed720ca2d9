import { type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Calendar, Slot, Visits } from './contracts.ts';

const migrations = [
	{
		name: '0001-slots',
		sql: `
			create table slots (
				id text primary key,
				therapist text not null,
				starts_at_ms bigint not null,
				minutes bigint not null,
				visit_id text
			);
			create index slots_of_therapist on slots (therapist, starts_at_ms);`,
	},
];

const MINUTE_MS = 60_000;
const Row = Slot.extend({ visitId: z.string().optional() });

export const calendar = service(
	Calendar,
	{ needs: { visits: Visits }, migrations },
	({ read, tx }) => ({
		queries: {
			free: async () => ({
				slots: await read(
					(t) =>
						t.all(
							Slot,
						)`select * from slots where visit_id is null order by starts_at_ms, id limit 100`,
				),
			}),
		},
		commands: {
			open: async (slot, { commandId, errors }) => {
				return tx(async (t) => {
					const other = await overlapping(t, slot);
					if (other !== undefined) throw errors.overlaps({ id: other.id });
					await t.run`
					insert into slots (id, therapist, starts_at_ms, minutes)
					values (${commandId}, ${slot.therapist}, ${slot.startsAtMs}, ${slot.minutes})`;
					return { id: commandId, ...slot };
				});
			},
			withdraw: ({ id }, { errors }) =>
				tx(async (t) => {
					const slot = await t.first(Row)`delete from slots where id = ${id} returning *`;
					if (slot === undefined) throw errors.notFound({ id });
					if (slot.visitId !== undefined) t.emit.withdrawn({ slotId: id, visitId: slot.visitId });
				}),
			hold: ({ slotId, visitId }, { errors }) =>
				tx(async (t) => {
					const slot = await t.first(Slot)`
					update slots set visit_id = ${visitId} where id = ${slotId} and visit_id is null returning *`;
					if (slot === undefined) throw errors.unavailable({ id: slotId });
					return slot;
				}),
			release: ({ visitId }) => tx((t) => release(t, visitId)),
		},
		on: { visits: { cancelled: ({ visitId }, { t }) => release(t, visitId) } },
	}),
);

function overlapping(
	t: Reader,
	{ therapist, startsAtMs, minutes }: Omit<z.infer<typeof Slot>, 'id'>,
) {
	return t.first(Slot)`
		select * from slots where therapist = ${therapist}
		and starts_at_ms - ${startsAtMs} < ${minutes * MINUTE_MS}
		and ${startsAtMs} - starts_at_ms < minutes * ${MINUTE_MS}`;
}

async function release(t: Writer, visitId: string): Promise<void> {
	await t.run`update slots set visit_id = null where visit_id = ${visitId}`;
}
