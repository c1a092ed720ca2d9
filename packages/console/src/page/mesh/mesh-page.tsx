import { type Result, useQuery } from '../state/api.ts';
import { linkTo, parameters } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Badge, Card, Facts, Loaded, Meter, Notice, ServiceName } from '../view/elements.tsx';
import { Choice } from '../view/filters.tsx';
import { amount, duration } from '../view/format.ts';
import { type Column, Table } from '../view/table.tsx';

type Mesh = NonNullable<Result<'mesh'>['mesh']>;

/** The rows and columns of the matrix. A mesh may have 1,000 services. */
const SERVICES_SHOWN = 25;

export function MeshPage() {
	return (
		<Loaded from={useQuery('mesh', {})}>
			{({ mesh, unreachable }) => {
				if (mesh) return <WholeMesh {...mesh} />;
				if (unreachable.length > 0)
					return (
						<Notice tone="warn">
							No response from {unreachable.join(', ')}. The control plane may be unavailable.
						</Notice>
					);
				return (
					<p class="card empty">
						No process here belongs to a mesh. <code>flotilla mesh serve</code> starts one.
					</p>
				);
			}}
		</Loaded>
	);
}

function WholeMesh(mesh: Mesh) {
	const { domain, revision, enforce, policyError, authorities, processes } = mesh;
	const signer = authorities.find(({ signs }) => signs);
	return (
		<>
			{policyError && (
				<Notice tone="bad">
					The last policy was rejected, so revision {revision} still applies: {policyError}
				</Notice>
			)}
			<Facts
				look="tiles"
				of={{
					Domain: domain,
					Revision: revision,
					Rules: enforce ? 'enforced' : 'only reported',
					'Authority expires in': signer && duration(signer.expiresAtMs - nowMs()),
				}}
			/>
			<Matrix {...mesh} />
			<Card title="Certificates" note="The first to expire on top">
				<Table
					rows={processes.toSorted((a, b) => a.expiresAtMs - b.expiresAtMs)}
					first={50}
					keyOf={({ name }) => name}
					empty="No process has joined."
					columns={[
						['Process', ({ name }) => <b>{name}</b>],
						['Services', ({ services }) => services.join(', ')],
						[
							'Revision',
							(one) => (
								<>
									{one.revision} {one.revision < revision && <Badge tone="warn">behind</Badge>}
									{one.nack && <div class="error-text">Rejected by its xDS client: {one.nack}</div>}
								</>
							),
						],
						[
							'Authority',
							({ authority }) => (
								<>
									<code>{authority.slice(0, 8)}</code>{' '}
									{authority !== signer?.id && <Badge tone="warn">old</Badge>}
								</>
							),
						],
						['Silent for', ({ silentMs }) => duration(silentMs), ({ silentMs }) => silentMs],
						['Expires in', lifeOf, ({ expiresAtMs }) => expiresAtMs],
					]}
				/>
			</Card>
		</>
	);
}

/** A certificate renews itself at half of its life, so less than that is a warning. */
function lifeOf({ issuedAtMs, expiresAtMs }: Mesh['processes'][number]) {
	const leftMs = expiresAtMs - nowMs();
	const share = leftMs / (expiresAtMs - issuedAtMs);
	if (leftMs <= 0) return <Badge tone="bad">expired</Badge>;
	return (
		<>
			{duration(leftMs)}
			<Meter share={share} tone={share < 0.5 ? 'warn' : 'good'} />
		</>
	);
}

function Matrix(mesh: Mesh) {
	const { services } = mesh;
	const { callee } = parameters.value;
	const callees = callee
		? [callee]
		: services.filter((name) => name !== 'gateway').slice(0, SERVICES_SHOWN);
	return (
		<>
			{services.length > SERVICES_SHOWN && (
				<search>
					<Choice
						name="callee"
						label={`Callee (the matrix has the first ${SERVICES_SHOWN})`}
						options={services}
					/>
				</search>
			)}
			<Card
				title="Callers and callees"
				note="A row calls a column; each cell has its rule and its calls"
			>
				<div class="matrix">
					<Table
						rows={services}
						first={SERVICES_SHOWN}
						keyOf={(name) => name}
						empty="The mesh has no services."
						columns={[
							['Caller', (name) => <ServiceName name={name} />],
							...callees.map(
								(to): Column<string> => [to, (from) => <Cell mesh={mesh} from={from} to={to} />],
							),
						]}
					/>
				</div>
			</Card>
		</>
	);
}

function Cell({
	mesh,
	from,
	to,
}: {
	readonly mesh: Mesh;
	readonly from: string;
	readonly to: string;
}) {
	const granted = mesh.allow
		.filter((rule) => [from, '*'].includes(rule.from) && [to, '*'].includes(rule.to))
		.flatMap(({ operations, events }) =>
			events ? [...(operations ?? []), 'events'] : (operations ?? ['everything']),
		);
	const {
		allowed = 0,
		denied = 0,
		wouldDeny = 0,
	} = mesh.calls.find((calls) => calls.from === from && calls.to === to) ?? {};
	const counts = [
		['bad', denied, 'denied'],
		['warn', wouldDeny, 'would be denied'],
		['good', allowed, 'allowed'],
	] as const;
	const seen = counts.filter(([, calls]) => calls > 0);
	if (granted.length === 0 && seen.length === 0) return null;
	return (
		<a class={seen[0]?.[0] ?? 'plain'} href={linkTo('traces', { from, to })}>
			{seen.map(([tone, calls, word]) => (
				<b key={word} class={`ink ${tone}`}>
					{amount(calls)} {word}
				</b>
			))}
			<span>{[...new Set(granted)].join(', ') || 'no rule'}</span>
		</a>
	);
}
