import type { FaultName } from './faults.ts';

/** The description of a state of the platform. */
export interface PlatformStateEntry {
	/** One sentence. */
	readonly description: string;
	/**
	 * The state from which faults alone lead to this one, in an ordinary app. A state without it depends on the app or its
	 * load, so its absence says nothing.
	 */
	readonly after?: PlatformState;
	/** The faults that make it likely; empty if it needs none. */
	readonly faults: readonly FaultName[];
}

/** The name of a state of the platform, such as `saga.taken-over`. */
export type PlatformState = keyof typeof table;

const table = {
	'command.started': {
		description: 'The handler of a command with an idempotency key starts.',
		faults: [],
	},
	'command.replayed': {
		description: 'A repeated command gets the recorded response, and its handler does not run.',
		after: 'command.started',
		faults: ['point.reply-lost', 'network.reset'],
	},
	'command.joined': {
		description:
			'A repeated command waits for the first one, which still runs in the same process.',
		faults: ['network.reset', 'network.half-open', 'database.slow-statement'],
	},
	'command.raced': {
		description:
			'A transaction fails, and finds that another run with its idempotency key has committed.',
		faults: ['network.reset', 'network.partition', 'process.pause'],
	},

	'admission.queued': {
		description: 'A call waits for its turn, because the database of its service is congested.',
		faults: ['database.slow-statement', 'disk.slow'],
	},
	'admission.rejected': {
		description: 'A new call is rejected, because it cannot start in time.',
		faults: ['database.slow-statement', 'disk.slow'],
	},

	'call.sent': {
		description: 'A call goes to another process.',
		faults: [],
	},
	'call.repeated': {
		description: 'A call is sent again although its last attempt may have taken effect.',
		after: 'call.sent',
		faults: ['point.reply-lost', 'network.reset'],
	},
	'call.given-up': {
		description: 'A caller gives up after an attempt that may have taken effect.',
		faults: ['process.pause', 'network.partition'],
	},
	'call.hedged': {
		description: 'A call gets no response, and goes to a second instance too.',
		faults: ['process.pause', 'network.partition'],
	},

	'transaction.started': {
		description: 'A transaction starts on a database server.',
		faults: [],
	},
	'transaction.conflict': {
		description: 'A transaction has lost a conflict, and runs again.',
		after: 'transaction.started',
		faults: ['database.serialization-failure'],
	},
	'transaction.commit-unknown': {
		description: 'The response to a COMMIT is lost.',
		after: 'transaction.started',
		faults: ['database.commit-unknown'],
	},

	'group.failed': {
		description: 'A group of several transactions is rolled back.',
		faults: ['database.connection-lost', 'database.serialization-failure'],
	},
	'group.commit-unknown': {
		description: 'The response to the COMMIT of several transactions is lost.',
		faults: ['database.commit-unknown'],
	},

	'event.delivered': {
		description: 'A subscriber commits an event.',
		faults: [],
	},
	'event.duplicate': {
		description: 'A subscriber gets an event that it has committed before, and drops it.',
		after: 'event.delivered',
		faults: ['point.delivery-repeated', 'point.cursor-unsaved'],
	},
	'event.retried': {
		description: 'An event is delivered again after a failure.',
		after: 'event.delivered',
		faults: ['database.connection-lost', 'database.commit-unknown', 'process.crash'],
	},
	'event.taken-over': {
		description: 'An event is delivered that an earlier process may have begun to deliver.',
		after: 'event.delivered',
		faults: ['process.crash', 'process.power-loss'],
	},
	'event.parked': {
		description:
			'The events of an ordering key are set aside, and the cursor moves on without them.',
		faults: ['process.crash', 'process.power-loss'],
	},
	'event.released': {
		description: 'A parked key has caught up with the cursor.',
		after: 'event.parked',
		faults: [],
	},
	'event.shared': {
		description: 'An instance delivers an event of its share of the ordering keys.',
		faults: [],
	},
	'event.claim-lost': {
		description: 'An instance finds that another one has claimed its ordering keys.',
		after: 'event.shared',
		faults: ['process.pause', 'process.twin'],
	},

	'job.started': {
		description: 'A job starts its first attempt.',
		faults: [],
	},
	'job.retried': {
		description: 'A job runs again after a failure.',
		after: 'job.started',
		faults: ['database.connection-lost', 'database.commit-unknown', 'process.crash'],
	},
	'job.taken-over': {
		description: 'A job runs that was claimed by a process which has ended or lost its lease.',
		after: 'job.started',
		faults: ['process.crash', 'process.power-loss'],
	},
	'job.abandoned': {
		description: 'An instance loses its lease while a job runs, and aborts the handler.',
		faults: ['process.pause', 'network.partition'],
	},
	'job.outcome-unsaved': {
		description: 'A job has ended, and the write of its outcome fails.',
		after: 'job.started',
		faults: ['database.connection-lost', 'database.commit-unknown'],
	},
	'job.claim-unnoticed': {
		description: 'An instance finds a job that it has claimed by a commit whose response was lost.',
		faults: ['database.commit-unknown'],
	},

	'schedule.retried': {
		description: 'A run of a schedule is repeated after a failure.',
		faults: ['database.connection-lost', 'database.commit-unknown'],
	},
	'schedule.taken-over': {
		description:
			'A run of a schedule was claimed by a process which has ended or lost its lease, and runs in another.',
		faults: ['process.crash', 'process.power-loss'],
	},

	'work.quarantined': {
		description:
			'An event, job, saga or projection that was in flight during a crash runs again, alone among such work.',
		faults: ['process.crash', 'process.power-loss'],
	},

	'saga.started': {
		description: 'A saga starts, or continues after a wait.',
		faults: [],
	},
	'saga.retried': {
		description: 'A saga runs again after a step whose outcome is unknown.',
		after: 'saga.started',
		faults: ['process.pause', 'network.partition', 'database.crash'],
	},
	'saga.taken-over': {
		description: 'A saga resumes whose last attempt never ended.',
		after: 'saga.started',
		faults: ['process.crash', 'process.power-loss'],
	},
	'saga.lost': {
		description: 'An instance finds that a saga which it runs was cancelled or taken over.',
		faults: ['process.pause', 'network.partition'],
	},
	'saga.outcome-unsaved': {
		description: 'An attempt of a saga has ended, and the write of its outcome fails.',
		faults: ['database.connection-lost', 'database.commit-unknown'],
	},
	'saga.compensating': {
		description: 'A saga starts to compensate its steps.',
		faults: [],
	},
	'saga.compensation-retried': {
		description: 'A saga runs again after a compensation whose outcome is unknown.',
		after: 'saga.compensating',
		faults: ['process.pause', 'network.partition', 'database.crash'],
	},
	'saga.compensation-taken-over': {
		description: 'A saga resumes whose last attempt to compensate never ended.',
		after: 'saga.compensating',
		faults: ['process.crash', 'process.power-loss'],
	},

	'projection.advanced': {
		description: 'A projection commits a batch of events.',
		faults: [],
	},
	'projection.retried': {
		description: 'A batch of a projection fails, and will run again.',
		after: 'projection.advanced',
		faults: ['database.connection-lost', 'database.commit-unknown'],
	},
	'projection.overtaken': {
		description:
			'A batch is dropped, because the cursor of its projection has moved in the meantime.',
		after: 'projection.advanced',
		faults: ['database.commit-unknown', 'process.pause'],
	},
	'projection.rebuilt': {
		description: 'Rebuilt tables replace those of a projection that was being kept up to date.',
		after: 'projection.advanced',
		faults: ['point.projection-rebuilt'],
	},
	'projection.stand-in': {
		description:
			'An instance updates a projection without the lease, because a read waits and the holder has stalled.',
		faults: ['process.pause', 'network.partition'],
	},

	'atomic.started': {
		description: 'An `atomic` transaction starts.',
		faults: [],
	},
	'atomic.asked': {
		description:
			'A participant learns the outcome of its prepared transaction by asking the coordinator.',
		after: 'atomic.started',
		faults: ['point.outcome-unsent'],
	},
	'atomic.inherited': {
		description:
			'A participant asks about a transaction that another process has prepared, and ends it.',
		after: 'atomic.started',
		faults: ['process.crash', 'process.power-loss', 'point.outcome-unsent'],
	},
	'atomic.recovered': {
		description:
			'A coordinator is asked about a transaction that it does not run and that has no decision, and aborts it.',
		after: 'atomic.started',
		faults: ['process.crash', 'process.power-loss', 'point.outcome-unsent'],
	},
	'atomic.decision-unknown': {
		description:
			'A coordinator does not know whether its decision has committed, and reads it back.',
		after: 'atomic.started',
		faults: ['database.commit-unknown'],
	},
	'atomic.commit-resent': {
		description: 'A coordinator sends a commit again that not all participants have confirmed.',
		after: 'atomic.started',
		faults: ['point.outcome-unsent'],
	},
	'atomic.overruled': {
		description:
			'A coordinator has all votes, and finds that another instance has aborted its transaction.',
		faults: ['process.pause', 'network.partition'],
	},

	'lock.elected': {
		description: 'An instance wins an election, and holds its lock for the whole term.',
		faults: [],
	},
	'lock.lost': {
		description: 'A holder loses its lock.',
		after: 'lock.elected',
		faults: ['process.pause', 'network.partition'],
	},
	'lock.place-lost': {
		description: 'A waiter loses its place in the queue of a lock.',
		faults: ['process.pause', 'network.partition'],
	},
	'lock.fenced-out': {
		description: '`t.fence` rejects a transaction, because its lock has passed on.',
		faults: ['process.pause', 'network.partition'],
	},

	'replication.committed': {
		description: 'A majority commits a transaction of a replicated database.',
		faults: [],
	},
	'replication.overtaken': {
		description: 'Another member has written first, and a proposed transaction runs again.',
		after: 'replication.committed',
		faults: ['process.pause', 'network.partition'],
	},
	'replication.stale-read': {
		description: 'A transaction without changes has read an old state, and runs again.',
		faults: ['process.pause', 'network.partition'],
	},
	'replication.commit-unknown': {
		description: 'A member loses touch with the majority after it has proposed a transaction.',
		after: 'replication.committed',
		faults: ['network.partition'],
	},
	'replication.deposed': {
		description: 'A leader loses its role while its process runs.',
		after: 'replication.committed',
		faults: ['process.pause', 'network.partition'],
	},
	'replication.snapshot-received': {
		description: 'A member is too far behind for the log, and receives a snapshot.',
		after: 'replication.committed',
		faults: ['process.crash', 'network.partition'],
	},
	'replication.log-torn': {
		description: 'A member starts, and cuts a torn write off the end of its log.',
		after: 'replication.committed',
		faults: ['disk.power-loss'],
	},
} as const;

/**
 * The named states of the platform: the rare branches in which bugs hide, and the common ones that lead to them. Code reports
 * them to `Host.onState`. docs/reference/faults.md is generated from this table.
 */
export const platformStates: Readonly<Record<PlatformState, PlatformStateEntry>> = table;
