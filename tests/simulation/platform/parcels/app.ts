import { app, type OutputOf, service, type Transaction } from 'flotilla';
import { inboundConnector, outboundConnector } from 'flotilla/connectors';
import { Carrier, Scan, Tracking } from './contracts.ts';

const migrations = [
	{
		name: '0001-scans',
		sql: 'create table scans (parcel text not null, place bigint not null, step bigint not null); create index scans_by_parcel on scans (parcel);',
	},
];

async function record(t: Transaction<typeof Tracking>, scan: OutputOf<typeof Scan>): Promise<void> {
	await t.run`
		insert into scans (parcel, place, step)
		values (${scan.parcel}, (select count(*) from scans where parcel = ${scan.parcel}), ${scan.step})`;
	t.emit.moved(scan);
	t.emit.audited(scan);
}

const tracking = service(Tracking, { needs: { carrier: Carrier }, migrations }, ({ read, tx }) => ({
	queries: {
		scans: () =>
			read(
				(t) =>
					t.all(Scan.omit({ note: true }))`select parcel, step from scans order by parcel, place`,
			),
	},
	commands: { scan: (scan) => tx((t) => record(t, scan)) },
	on: { carrier: { scanned: (scan, { t }) => record(t, scan) } },
}));

const parcels = app('parcels', [
	inboundConnector(Carrier, {
		topic: 'carrier.scans',
		types: { 'com.carrier.scanned': 'scanned' },
	}),
	tracking,
	outboundConnector('partners', {
		topic: 'parcels',
		from: { tracking: Tracking },
		events: { tracking: ['moved'] },
	}),
]);
export default parcels;
