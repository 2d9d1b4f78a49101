// Prints each change between two directories of declarations of the package coordsvc that breaks a program.
const [tools, releasedDir, currentDir] = process.argv.slice(2);
const ts = require(`${tools}/typescript`);

const options = { strict: true, target: ts.ScriptTarget.ES2022, types: ["node"], typeRoots: [`${tools}/@types`] };
const host = ts.createCompilerHost(options);
// A private member makes a class incompatible with every other, also with its own copy.
host.readFile = (file) => ts.sys.readFile(file)?.replace(/^\s*(#private;|private (?!constructor).*)$/gm, "");
const indexes = [releasedDir, currentDir].map((dir) => `${dir}/index.d.ts`);
const program = ts.createProgram(indexes, options, host);
const checker = program.getTypeChecker();

function exportsOf(index) {
  const module = checker.getSymbolAtLocation(program.getSourceFile(index));
  return new Map(checker.getExportsOfModule(module).map((symbol) => [symbol.name, checker.getAliasedSymbol(symbol)]));
}

const isPublic = (symbol) => symbol.declarations?.some((d) => !d.getSourceFile().fileName.includes("/node_modules/"));

// Lists what a program can use of a type. Assignability alone accepts a lost parameter, option, setter or base class.
function* uses(path, type, depth = 4) {
  yield path;
  if (depth === 0) return;
  type = checker.getNonNullableType(type);
  for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
    for (const [i, parameter] of signature.parameters.entries()) {
      yield* uses(`${path}(${i})`, checker.getTypeOfSymbol(parameter), depth - 1);
    }
  }
  for (const base of type.isClass() ? checker.getBaseTypes(type) : []) yield `${path} extends ${base.symbol.name}`;
  for (const member of checker.getPropertiesOfType(type).filter(isPublic)) {
    yield* uses(`${path}.${member.name}`, checker.getTypeOfSymbol(member), depth - 1);
    if (member.flags & ts.SymbolFlags.SetAccessor) yield `the setter of ${path}.${member.name}`;
  }
}

const usesOf = (name, symbol) =>
  new Set([...uses(name, checker.getDeclaredTypeOfSymbol(symbol)), ...uses(name, checker.getTypeOfSymbol(symbol))]);

// Programs create options and handlers, so the old must pass as the new. They receive everything else.
function compatible(name, released, current) {
  const typeOf = released.flags & ts.SymbolFlags.Value ? checker.getTypeOfSymbol : checker.getDeclaredTypeOfSymbol;
  const [from, to] = /(Options|Handler)$/.test(name) ? [released, current] : [current, released];
  return checker.isTypeAssignableTo(typeOf(from), typeOf(to));
}

const [releasedExports, currentExports] = indexes.map(exportsOf);
for (const [name, released] of releasedExports) {
  const current = currentExports.get(name);
  if (!current) {
    console.log(`${name} was removed`);
    continue;
  }
  const kept = usesOf(name, current);
  for (const use of usesOf(name, released)) {
    if (!kept.has(use)) console.log(`${use} was removed`);
  }
  if (!compatible(name, released, current)) console.log(`${name} has an incompatible type`);
}
