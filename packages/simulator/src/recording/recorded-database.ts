import type { Database, Databases, SqlSession } from 'flotilla/engine';
import type { Recording } from './recording.ts';
import type { RecordedTransaction, TransactionKind } from './records.ts';

type Work<T> = (session: SqlSession) => Promise<T>;

/** Makes the databases that a process opens report to a recording. */
export function recordedDatabases(
	databases: Databases,
	recording: Recording,
	machine: string,
): Databases {
	const open = databases.open.bind(databases);
	databases.open = (name, options) => {
		const opening = open(name, options);
		opening.then(
			(database) => instrument(database, recording, machine),
			() => {},
		);
		return opening;
	};
	return databases;
}

/** Replaces methods in place, because engines have optional members that a wrapper would have to know. */
function instrument(database: Database, recording: Recording, machine: string): void {
	const transaction = database.transaction.bind(database);
	const snapshot = database.snapshot.bind(database);
	const prepare = database.prepare.bind(database);
	const decide = database.decide.bind(database);
	const begin = (isSnapshot: boolean): RecordedTransaction => {
		const { run, site } = recording.scope;
		const service = database.name;
		const recorded = {
			service,
			database: recording.databaseOf(service),
			machine,
			isSnapshot,
			site,
			run,
			statements: [],
			actions: [],
		};
		run?.transactions.push(recorded);
		return recorded;
	};
	const commitAfter = <T>(ending: Promise<T>, recorded: RecordedTransaction | undefined) => {
		ending.then(
			() => recording.committed(recorded === undefined ? [] : [recorded]),
			() => {},
		);
		return ending;
	};
	database.transaction = (work, isolation, limit) => {
		if (!recording.isOn) return transaction(work, isolation, limit);
		return afterPause(recording, 'write', () => {
			const recorded = begin(false);
			const ending = transaction(observed(work, recorded, recording), isolation, limit);
			return commitAfter(ending, recorded);
		});
	};
	database.snapshot = (work, isolation) => {
		if (!recording.isOn) return snapshot(work, isolation);
		return afterPause(recording, 'read', () =>
			snapshot(observed(work, begin(true), recording), isolation),
		);
	};
	database.prepare = (id, work, limit) => {
		if (!recording.isOn) return prepare(id, work, limit);
		const recorded = begin(false);
		recording.prepared.set(`${database.name} ${id}`, recorded);
		return afterPause(recording, 'write', () =>
			prepare(id, observed(work, recorded, recording), limit),
		);
	};
	database.decide = (id, outcome) => {
		const recorded = recording.prepared.get(`${database.name} ${id}`);
		return commitAfter(decide(id, outcome), outcome === 'commit' ? recorded : undefined);
	};
}

/** To the platform, a pause looks like the wait for a connection. */
function afterPause<T>(
	{ scope, onBegin }: Recording,
	kind: TransactionKind,
	open: () => Promise<T>,
): Promise<T> {
	const pause = scope.run && !scope.transaction ? onBegin?.(scope.run, kind) : undefined;
	return pause === undefined ? open() : pause.then(open);
}

function observed<T>(
	work: Work<T>,
	transaction: RecordedTransaction,
	recording: Recording,
): Work<T> {
	const { scope } = recording;
	return (session) => {
		// Only the last run of the function can commit.
		for (const action of transaction.actions) {
			action.run.actions.splice(action.run.actions.indexOf(action), 1);
		}
		transaction.before = transaction.statements;
		transaction.statements = [];
		transaction.actions = [];
		const query: SqlSession['query'] = (statement) =>
			recording.statement(transaction, statement, () => session.query(statement));
		return recording.within({ ...scope, transaction }, () => work({ query }));
	};
}
