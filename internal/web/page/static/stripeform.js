// Stripe's payment form. This is the only script that calls Stripe.js; .ci/browser checks it against Stripe's types.
// @ts-check

// The version of the server's requests. Stripe.js would otherwise use the account's default, whose options differ.
const apiVersion = '2023-10-16';

// These pay in the page, or in a dialog of the browser. All others lead to a bank's site.
const staysOnPage = ['card', 'link', 'sepa_debit', 'apple_pay', 'google_pay'];

/**
 * What has become of a press of Pay: the bank has the payment, or has refused it, or the buyer has closed its dialog, or
 * nobody knows.
 * @typedef {{ outcome: 'sent' | 'refused' | 'unfinished' | 'unknown', message?: string }} Result
 */

/**
 * Shows the form in the element #payment-element. It throws if Stripe.js is not loaded.
 * @param {{ key: string, amount: string, currency: string, methods: string, capture: 'manual' | 'automatic' }} data
 * @param {string | undefined} clientSecret of a payment that exists already
 * @param {(message?: string) => void} cannotLoad
 */
export function mountStripe(data, clientSecret, cannotLoad) {
  const locale = /** @type {import('@stripe/stripe-js').StripeElementLocale} */ (document.documentElement.lang || 'auto');
  if (!window.Stripe) throw new Error('Stripe.js is not loaded');
  const stripe = window.Stripe(data.key, { apiVersion, locale });
  /** @type {import('@stripe/stripe-js').Appearance} */
  const appearance = { theme: matchMedia('(prefers-color-scheme: dark)').matches ? 'night' : 'stripe' };
  const elements = clientSecret ? stripe.elements({ clientSecret, appearance }) : stripe.elements({
    mode: 'payment', amount: Number(data.amount), currency: data.currency, captureMethod: data.capture,
    paymentMethodTypes: data.methods.split(','), appearance,
  });
  let method = 'card';
  const field = elements.create('payment');
  field.on('change', e => { method = e.value.type; });
  field.on('loaderror', e => cannotLoad(e.error.message));
  field.mount('#payment-element');

  return {
    leavesPage: () => !staysOnPage.includes(method),

    /**
     * Checks the fields, and opens a wallet's dialog. It must follow the press of Pay at once.
     * @returns {Promise<Result>}
     */
    async submit() {
      try {
        const { error } = await elements.submit();
        return error ? { outcome: 'refused', message: error.message } : { outcome: 'sent' };
      } catch {
        return { outcome: 'unfinished' };
      }
    },

    /**
     * @param {string} secret
     * @param {string} returnURL
     * @returns {Promise<Result>}
     */
    async confirm(secret, returnURL) {
      try {
        const options = { elements, confirmParams: { return_url: returnURL }, redirect: /** @type {const} */ ('if_required') };
        // A form that was made with the secret must not be given it again.
        const answer = clientSecret ? stripe.confirmPayment(options) : stripe.confirmPayment({ ...options, clientSecret: secret });
        const { error, paymentIntent } = await answer;
        if (error) return error.type === 'api_connection_error' ? { outcome: 'unknown' } : { outcome: 'refused', message: error.message };
        return { outcome: ['requires_action', 'requires_payment_method'].includes(paymentIntent.status) ? 'unfinished' : 'sent' };
      } catch {
        return { outcome: 'unknown' };
      }
    },
  };
}
