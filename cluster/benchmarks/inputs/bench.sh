# Time and memory of agents on large inputs, compared with pandas.

products="amas"
packages="python3"
accepted_flags="--amas --scale"

measure() {
  install_python inputs pandas==3.1.2
  run_python inputs/measure_inputs.py "$amas" "$folder" "$scale" "$rounds"
}
