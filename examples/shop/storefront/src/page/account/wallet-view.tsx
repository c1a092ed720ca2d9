import type { Money } from '@shop/contracts';
import { useState } from 'preact/hooks';
import { wallets } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { Field } from '../design/field.tsx';
import { Form } from '../design/form.tsx';
import { FailureNotice, Notice } from '../design/notice.tsx';
import { money } from '../design/numbers.ts';
import { Page } from '../layout/page.tsx';

export function WalletView() {
	const wallet = useLoaded((signal) => wallets.get(undefined, { signal }), '');
	const [newBalance, setNewBalance] = useState<Money>();
	const redeem = async (code: string, idempotencyKey: string): Promise<void> => {
		setNewBalance(undefined);
		const { balance } = await wallets.redeem({ code }, { idempotencyKey });
		setNewBalance(balance);
		wallet.retry();
	};
	return (
		<Page title="Your wallet" class="narrow">
			<p class="total">
				<span>Credit for your next orders</span>
				<span class="price">{wallet.value && money(wallet.value.balance.amountMinor)}</span>
			</p>
			<FailureNotice failure={wallet.failure} onRetry={wallet.retry} />
			<Form action="Redeem" send={(input, key) => redeem(input('code').trim().toLowerCase(), key)}>
				{(failure) => (
					<Field id="code" label="Gift card code" autocomplete="off" failure={failure} />
				)}
			</Form>
			<div role="status">
				{newBalance && (
					<Notice tone="good" title="The gift card is redeemed">
						<p>Your credit is now {money(newBalance.amountMinor)}.</p>
					</Notice>
				)}
			</div>
		</Page>
	);
}
