import { type Money, Orders } from '@shop/contracts';
import { httpClient } from 'flotilla/client';
import { useState } from 'preact/hooks';
import { type Failure, failureOf } from '../connection/failure.ts';
import { Field } from '../design/field.tsx';
import { FailureNotice } from '../design/notice.tsx';
import { counted, money } from '../design/numbers.ts';
import { Page } from '../layout/page.tsx';
import { PopularProducts } from './popular-products.tsx';

type Days = readonly { readonly day: string; readonly orders: number; readonly revenue: Money }[];

/** Shows the sales to the operator. The token is used for one request, and stored nowhere. */
export function OperatorView() {
	const [days, setDays] = useState<Days>();
	const [failure, setFailure] = useState<Failure>();
	const load = async (token: string): Promise<void> => {
		try {
			setDays((await httpClient(Orders, { token: () => token }).revenue()).days);
		} catch (error) {
			const failed = failureOf(error);
			setFailure(
				failed.kind === 'rejected' ? { ...failed, text: 'The shop rejected this token.' } : failed,
			);
		}
	};
	if (days !== undefined) return <Sales days={days} />;
	return (
		<Page title="Operator" class="narrow">
			<form
				class="card"
				onSubmit={(event) => {
					event.preventDefault();
					void load(String(new FormData(event.currentTarget).get('token')).trim());
				}}
			>
				<FailureNotice failure={failure} />
				<Field id="token" label="Token" type="password" required failure={failure} />
				<p class="fine">It is in the file operator-token of the data directory.</p>
				<button type="submit" class="button main">
					Show sales
				</button>
			</form>
		</Page>
	);
}

function Sales({ days }: { readonly days: Days }) {
	return (
		<Page title="Sales" class="medium">
			<h2>Revenue by day (UTC)</h2>
			<ul class="lines" aria-label="Revenue by day">
				{days.map(({ day, orders, revenue }) => (
					<li key={day} class="line">
						<div>{day}</div>
						<p class="fine">{counted(orders, 'order')}</p>
						<p class="price">{money(revenue.amountMinor)}</p>
					</li>
				))}
			</ul>
			<h2>Popular products</h2>
			<PopularProducts />
		</Page>
	);
}
