// Checks scripts and style sheets against MDN's browser compatibility data, for the oldest browsers that
// docs/reference/stability.md names. It prints each use of a feature that one of them lacks, and then exits with 1.
//
//   node compat.mjs FILE...
//
// It sees names, not types: a method counts as missing if no class of the platform has one of that name in the browser.
// A name that is followed by ?. counts as tested. Options and arguments of functions are not checked.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import * as cssTree from 'css-tree';
import ts from 'typescript';

const { api, css, javascript } = createRequire(import.meta.url)('@mdn/browser-compat-data');

const oldest = { safari_ios: 15.4, safari: 15.4, chrome: 108, chrome_android: 108, firefox: 121 };

// optional lists the features without which every page still works.
const optional = new Set([
  // Without these a page is only plainer.
  '.imageSmoothingQuality', 'align-content: start', 'cursor', 'field-sizing', 'font-family: ui-monospace',
  'overscroll-behavior', 'print-color-adjust', 'scrollbar-width', 'text-wrap',
  '@media (forced-colors)', 'forced-color-adjust', // Safari has no such mode
  'overflow: clip', 'user-select', // each has a fallback beside it
  '@property', // only rules that @supports guards use the properties
  '.inert', // the shop ignores answers that change after a payment has begun
  '.added', '.bytes', '.capture', '.changed', '.isValid', '.removed', '.rotation', '.skipped', // fields of other objects
]);

// lacking returns the oldest browsers that lack a feature of the data. A prefixed form does not count.
function lacking(feature) {
  const has = (support, version) => [support].flat().some((s) => s && !s.flags && !s.prefix && !s.alternative_name
    && parseFloat(String(s.version_added).replace('≤', '')) <= version && !(parseFloat(s.version_removed) <= version));
  return Object.entries(oldest).filter(([name, version]) => !has(feature.__compat.support[name], version))
    .map((browser) => browser.join(' '));
}

// index returns the features below some nodes of the data, by their names.
function index(nodes, depth) {
  const found = new Map();
  const add = (node, left) => {
    for (const [name, feature] of Object.entries(node)) {
      if (name === '__compat') continue;
      if (feature.__compat) found.set(name, [...found.get(name) ?? [], feature]);
      if (left > 1) add(feature, left - 1);
    }
  };
  for (const node of nodes) add(node, depth);
  return found;
}

const classes = { ...api, ...javascript.builtins };
const members = index(Object.values(classes), 1);
const cssFunctions = index([css.types], 3);
// Our own objects have fields such as "seed". So a name counts only if one of the classes that any page uses has it.
const common = /^(Node|Element|HTML\w*Element|Document|\w*Event|Response|Array|TypedArray|String|Map|Set|Canvas\w+2D)$/;
const commonMembers = index(Object.keys(classes).filter((name) => common.test(name)).map((name) => classes[name]), 1);
const singletons = { navigator: api.Navigator, document: api.Document, crypto: api.Crypto, performance: api.Performance,
  window: api.Window, history: api.History, location: api.Location };

// scriptFeatures calls use with the line, the name and the candidates of each feature that a script needs.
function scriptFeatures(file, use) {
  const program = ts.createProgram([file], { allowJs: true, noLib: true, noResolve: true, types: [] });
  const source = program.getSourceFile(file), checker = program.getTypeChecker();
  const isGlobal = (node) => ts.isIdentifier(node) && !checker.getSymbolAtLocation(node)?.declarations?.length;
  const isTested = (node) => node.parent.expression === node && node.parent.questionDotToken;
  const visit = (node) => {
    const need = (name, ...features) => use(source.getLineAndCharacterOfPosition(node.getStart()).line + 1, name, features);
    if (ts.isPropertyAccessExpression(node) && !isTested(node)) {
      const name = node.name.text, object = isGlobal(node.expression) && node.expression.text;
      const owner = singletons[object] ?? classes[object], member = owner?.[name + '_static'] ?? owner?.[name];
      if (member?.__compat) need(`${object}.${name}`, member);
      else if (commonMembers.has(name)) need('.' + name, ...members.get(name));
    } else if (isGlobal(node) && node.parent.name !== node && node.parent.propertyName !== node) {
      need(node.text, classes[node.text] ?? api.Window[node.text]);
    } else if (ts.isClassStaticBlockDeclaration(node)) {
      need('static block', javascript.classes.static.initialization_blocks);
    } else if (ts.isRegularExpressionLiteral(node)) {
      if (/\(\?<[=!]/.test(node.text)) need('lookbehind', javascript.regular_expressions.lookbehind_assertion);
      if (/\/\w*v\w*$/.test(node.text)) need('flag v', javascript.builtins.RegExp.unicodeSets);
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
}

// styleFeatures is scriptFeatures for a style sheet. It passes over what @supports guards.
function styleFeatures(file, use) {
  const sheet = cssTree.parse(readFileSync(file, 'utf8'), { positions: true, parseCustomProperty: true });
  cssTree.walk(sheet, function (node) {
    const need = (name, ...features) => use(node.loc.start.line, name, features);
    const { name, property } = node, declared = this.declaration?.property;
    switch (node.type) {
      case 'Atrule': return name === 'supports' ? this.skip : need('@' + name, css['at-rules'][name]);
      case 'Feature': return need(`@media (${name})`, css['at-rules'].media[name.replace(/^(min|max)-/, '')]);
      case 'FeatureRange': return need('@media with a range', css['at-rules'].media.range_syntax);
      case 'Rule': return this.rule && need('nesting', css.selectors.nesting);
      case 'PseudoClassSelector': case 'PseudoElementSelector': return name[0] === '-' || need(':' + name, css.selectors[name]);
      case 'Declaration': return property[0] === '-' || need(property, css.properties[property]);
      case 'Identifier': return declared?.[0] === '-' || need(`${declared}: ${name}`, css.properties[declared]?.[name]);
      case 'Function': return need(name + '()', ...cssFunctions.get(name) ?? []);
      case 'Dimension': return need('unit ' + node.unit, css.types.length[node.unit]);
    }
  });
}

for (const file of process.argv.slice(2)) {
  (file.endsWith('.css') ? styleFeatures : scriptFeatures)(file, (line, name, features) => {
    const [first, ...others] = features.filter(Boolean).map(lacking);
    const browsers = first?.filter((browser) => others.every((other) => other.includes(browser)));
    if (!browsers?.length || optional.has(name) || optional.has(name.split(': ')[0])) return;
    console.log(`${file}:${line}: ${name} is missing in ${browsers.join(', ')}`);
    process.exitCode = 1;
  });
}
