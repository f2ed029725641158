# Size, load time and responsiveness of the dashboard.

products="amas"
packages="$server_packages"
accepted_flags="--amas"
requests=${requests:-100000}

measure() {
  install_browser
  run_python dashboard/measure_dashboard.py "$amas" --port "$port" --tasks "$requests" --seconds "$seconds" --rounds "$rounds"
}
