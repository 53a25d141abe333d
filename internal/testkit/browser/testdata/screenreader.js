// Runs before the scripts of every page. It reports what live regions announce, and each text that lacks a value.
({ pattern, attributes, sourceElements }) => {
  if (!window.reportAnnouncement) return;
  const missing = new RegExp(pattern), source = [...sourceElements, 'noscript'].join();
  const live = '[aria-live], [role=status], [role=alert], output';

  function check(text) {
    if (missing.test(text)) reportMissingValue(`${location.pathname}: got "${text.trim().slice(0, 300)}"`);
  }
  function checkAttribute(element, name) {
    if (attributes.includes(name) || name.startsWith('aria-')) check(element.getAttribute(name) ?? '');
  }
  function checkTree(node, seen) {
    if (seen.has(node)) return;
    seen.add(node);
    if (node.nodeType === Node.TEXT_NODE && !node.parentElement?.closest(source)) check(node.data);
    for (const name of node.getAttributeNames?.() ?? []) checkAttribute(node, name);
    for (const child of node.childNodes) checkTree(child, seen);
  }
  const { fillText } = CanvasRenderingContext2D.prototype;
  CanvasRenderingContext2D.prototype.fillText = function (text, ...rest) {
    check(String(text));
    fillText.call(this, text, ...rest);
  };

  // Screen readers read a region whose text is written, even if it is the same text. Only an alert is also read reliably
  // when it appears with its text.
  const lastText = new WeakMap();
  function observe(records) {
    const seen = new Set(), written = new Set(), alerts = new Set();
    for (const { type, target, attributeName, addedNodes } of records) {
      if (type === 'attributes') {
        checkAttribute(target, attributeName);
        alerts.add(target.closest('[role=alert]'));
        continue;
      }
      written.add((target.closest ? target : target.parentElement)?.closest(live));
      for (const node of type === 'childList' ? addedNodes : [target]) {
        checkTree(node, seen);
        if (node.matches?.('[role=alert]')) alerts.add(node);
        node.querySelectorAll?.('[role=alert]').forEach(alert => alerts.add(alert));
      }
    }
    for (const region of new Set([...written, ...alerts].filter(Boolean))) {
      const text = region.checkVisibility() ? region.innerText.replace(/\s+/g, ' ').trim() : '';
      if (text && (written.has(region) || text !== lastText.get(region))) reportAnnouncement(text);
      lastText.set(region, text);
    }
  }

  // The state changes when the page is parsed, before its modules run.
  function start() {
    checkTree(document, new Set());
    new MutationObserver(observe).observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
  }
  if (document.readyState === 'loading') document.addEventListener('readystatechange', start, { once: true });
  else start();
}
