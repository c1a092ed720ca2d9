import type { Mutant } from './mutant.ts';

/** The bugs in the cores of consensus. Those that seeds find too rarely name a schedule. */
export const coreBugs: readonly Mutant[] = [
	{
		name: 'raft: vote before its sync',
		story: 'The vote is written, and the disk will have it in a moment.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [['sendAfterSync(candidate,', 'send(candidate,']],
		simulations: [],
		schedule: ['raft/raft.test.ts', 'a voter that restarts helps no second leader in its term'],
	},
	{
		name: 'raft: append acknowledged before its sync',
		story: 'The entries are in the log, so the leader may count them.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [['sendAfterSync(leader,', 'send(leader,']],
		simulations: ['raft'],
	},
	{
		name: 'raft: own entry counted before its sync',
		story: 'A leader has its own entries.',
		file: 'packages/protocols/src/raft/leader.ts',
		changes: [['return this.#syncedIndex;', 'return this.#local.log.lastIndex;']],
		simulations: ['raft'],
	},
	{
		name: 'raft: older term decided by counting',
		story: 'An entry on a majority is committed.',
		file: 'packages/protocols/src/raft/leader.ts',
		changes: [['if (log.termAt(index) === this.#term) ', '']],
		simulations: [],
		schedule: [
			'raft/raft.test.ts',
			'an entry of an older term is not decided by counting (figure 8)',
		],
	},
	{
		name: 'raft: last index acknowledged instead of the proven one',
		story: 'The append matched, so the whole log matches.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [['(leader, provenIndex)', '(leader, log.lastIndex)']],
		simulations: ['raft'],
	},
	{
		name: 'raft: log cut by an older append',
		story: 'An append replaces everything behind its previous entry.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [
			['const known = entries', 'const known = prevIndex >= log.decided.index ? 0 : entries'],
		],
		simulations: ['raft'],
	},
	{
		name: 'raft: vote for a log that is behind',
		story: 'The longer log is the newer one.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [
			['lastTerm > log.lastTerm;', 'lastTerm > log.lastTerm || lastIndex > log.lastIndex;'],
		],
		simulations: ['raft'],
	},
	{
		name: 'raft: read by a deposed leader',
		story: 'A leader knows the commit index without asking.',
		file: 'packages/protocols/src/log/authority.ts',
		changes: [['beat: this.#beat + 1', 'beat: 0']],
		simulations: ['raft'],
	},
	{
		name: 'raft: read before an own entry',
		story: 'A new leader has all committed entries, so it knows the commit index.',
		file: 'packages/protocols/src/log/log-member.ts',
		changes: [['if (leadership?.isEstablished) leadership.', 'leadership?.']],
		simulations: ['raft'],
	},
	{
		name: 'raft: answer to an older heartbeat confirms reads',
		story: 'The usual reply tells an old leader the new term.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [
			[
				"{ kind: 'newer-term', term: this.term }",
				"{ kind: 'heartbeat-reply', term: this.term, beat: message.beat ?? 0 }",
			],
		],
		simulations: [],
		schedule: [
			'log/log-member.test.ts',
			'raft: a reply to a heartbeat of an earlier term confirms no read',
		],
	},
	{
		name: 'raft: append sent after being deposed',
		story: 'The appends of this turn are due, and a message carries the current term.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [
			[
				'\t\tif (term > this.term) {\n',
				'\t\tif (term > this.term) {\nconst { send } = this.#outbox; this.#outbox.send = (to, due) => send.call(this.#outbox, to, { ...due, term }); this.leadership?.flush(); this.#outbox.send = send;\n',
			],
		],
		simulations: [],
		schedule: ['raft/raft.test.ts', 'a leader that is deposed within a turn sends no append'],
	},
	{
		name: 'raft: change before an own entry',
		story: 'Memberships that differ by one voter always share a majority.',
		file: 'packages/protocols/src/log/log-member.ts',
		changes: [['isEstablished && !isChanging', '!isChanging']],
		simulations: [],
		schedule: [
			'raft/raft.test.ts',
			'changes of two leaders make no separate majorities (the bug of 2015)',
		],
	},
	{
		name: 'raft: base ignored',
		story: 'Every decided proposal takes effect.',
		file: 'packages/protocols/src/log/log.ts',
		changes: [[' && value.base === head', '']],
		simulations: ['raft'],
	},
	{
		name: 'raft: member back with an empty disk',
		story: 'The leader will send everything again.',
		file: 'packages/protocols/src/raft/raft.ts',
		changes: [
			[
				'new Raft(parts, options.records)',
				"new Raft(parts, options.self === 'a' ? [] : options.records)",
			],
		],
		simulations: ['raft'],
	},
	{
		name: 'raft: snapshot without its entry number',
		story: 'A snapshot holds everything that is decided when it is durable.',
		file: 'packages/protocols/src/log/log-member.ts',
		changes: [
			[
				'\t\tif (log.adopt(snapshot,',
				'\t\tif (!isAhead) snapshot = { ...snapshot, position: log.decided };\n\t\tif (log.adopt(snapshot,',
			],
		],
		simulations: ['raft'],
	},
	{
		name: 'raft: piece of a snapshot stored twice',
		story: 'Only one piece is asked for at a time, so only one arrives.',
		file: 'packages/protocols/src/log/snapshot-transfer.ts',
		changes: [['if (offset !== download.offset) return;', '']],
		simulations: ['raft'],
	},
	{
		name: 'raft: lost append never repeated',
		story: 'The next append will show the gap.',
		file: 'packages/protocols/src/raft/leader.ts',
		changes: [['progress?.heard();', '']],
		simulations: ['raft'],
	},
	{
		name: 'paxos: ballot used again after a restart',
		story: 'Only acceptors need a disk.',
		file: 'packages/protocols/src/paxos/paxos.ts',
		changes: [["sendAfterSync(to, { kind: 'prepare'", "send(to, { kind: 'prepare'"]],
		simulations: [],
		schedule: ['paxos/paxos.test.ts', 'a proposer that restarts gives no ballot a second value'],
	},
	{
		name: 'paxos: value of the highest promise',
		story: 'The ballot of a promise says how new its values are.',
		file: 'packages/protocols/src/paxos/paxos.ts',
		changes: [['get(vote.slot), vote)', 'get(vote.slot), { ...vote, ballot: promise.ballot })']],
		simulations: [],
		schedule: [
			'paxos/paxos.test.ts',
			'a new leader proposes the vote of the highest ballot, in any order of promises',
		],
	},
	{
		name: 'paxos: promise before its sync',
		story: 'A promise holds no value, so nothing can be lost.',
		file: 'packages/protocols/src/paxos/paxos.ts',
		changes: [['sendAfterSync(candidate,', 'send(candidate,']],
		simulations: [],
		schedule: [
			'log/log-member.test.ts',
			'paxos: nobody leads before the votes are synced, its own too',
		],
	},
	{
		name: 'paxos: accepted before its sync',
		story: 'The vote is written, so the leader may count it.',
		file: 'packages/protocols/src/paxos/paxos.ts',
		changes: [['sendAfterSync(leader,', 'send(leader,']],
		simulations: ['paxos'],
	},
	{
		name: 'paxos: vote of another ballot committed',
		story: 'The slot is chosen, and this member has a value for it.',
		file: 'packages/protocols/src/paxos/ledger.ts',
		changes: [['this.#hasVote(slot + 1, ballot)', 'this.#votes.has(slot + 1)']],
		simulations: ['paxos'],
	},
	{
		name: 'paxos: promise without the decided slots',
		story: 'Any member may lead, because phase 1 tells it all votes.',
		file: 'packages/protocols/src/paxos/paxos.ts',
		changes: [
			[
				'if (decided >= this.#decided) return false;',
				"if (decided >= this.#decided || this.role !== 'leader') return false;",
			],
		],
		simulations: ['paxos'],
	},
];
