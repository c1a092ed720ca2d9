import { useRef, useState } from 'preact/hooks';
import { newKey } from '../basket/place-order.ts';
import { wallets } from '../connection/clients.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { useLoaded } from '../connection/loaded.ts';
import { Field } from '../design/field.tsx';
import { FailureNotice } from '../design/notice.tsx';
import { money } from '../design/numbers.ts';
import { Page } from '../layout/page.tsx';

export function WalletView() {
	const wallet = useLoaded((signal) => wallets.get(undefined, { signal }), '');
	const [failure, setFailure] = useState<Failure>();
	/** Stays the same until the code changes, so that a second click gets the first response. */
	const key = useRef(newKey());
	const redeem = async (form: HTMLFormElement): Promise<void> => {
		const code = String(new FormData(form).get('code')).trim().toLowerCase();
		try {
			await wallets.redeem({ code }, { idempotencyKey: key.current });
			form.reset();
			setFailure(undefined);
			wallet.retry();
		} catch (error) {
			setFailure(failureOf(error));
		}
	};
	return (
		<Page title="Your wallet" class="narrow">
			<p class="total" role="status">
				<span>Credit for your next orders</span>
				<span class="price">{wallet.value && money(wallet.value.balance.amountMinor)}</span>
			</p>
			<form
				class="card"
				onInput={() => {
					key.current = newKey();
				}}
				onSubmit={(event) => {
					event.preventDefault();
					void redeem(event.currentTarget);
				}}
			>
				{failure?.fields === undefined && <FailureNotice failure={failure ?? wallet.failure} />}
				<Field id="code" label="Gift card code" autocomplete="off" failure={failure} />
				<button type="submit" class="button main">
					Redeem
				</button>
			</form>
		</Page>
	);
}
