// A ticket that is scanned on this page opens its order, through the form with the id "scanned".
import { listenToHandScanner } from "../scanner/handscanner.js";

const form = document.getElementById("scanned");
listenToHandScanner(([reading, alternative = ""]) => {
  form.elements.query.value = reading;
  form.elements.alternative.value = alternative;
  form.submit();
});
