package slurmtools

import "strings"

// blanks are JSON fields for which Sluice has no data. Programs expect each of them, so they get the
// value that Slurm writes when it has no data either.
type blanks struct {
	value any
	names []string
}

func blank(value any, names string) blanks { return blanks{value, strings.Fields(names)} }

// fill adds the fields that a document lacks.
func (m object) fill(lists ...blanks) object {
	for _, list := range lists {
		for _, name := range list.names {
			if _, there := m[name]; !there {
				m[name] = list.value
			}
		}
	}
	return m
}

func blankValues() (text, number, zero, no, list any) {
	return "", numberOf(0, false), 0, false, []string{}
}

func jobBlanks() []blanks {
	text, number, zero, no, list := blankValues()
	return []blanks{
		blank(text, "admin_comment batch_features burst_buffer burst_buffer_state cluster_features container_id cpus_per_tres cron extra failed_node federation_origin federation_siblings_active "+
			"federation_siblings_viable licenses_allocated mail_user mcs_label memory_per_tres network prefer selinux_context system_comment tres_bind tres_freq tres_per_job tres_per_socket tres_per_task"),
		blank(number, "billable_tres cores_per_socket cpu_frequency_governor cpu_frequency_maximum cpu_frequency_minimum deadline delay_boot last_sched_evaluation max_cpus memory_per_cpu memory_per_node "+
			"minimum_tmp_disk_per_node pre_sus_time preempt_time preemptable_time resize_time sockets_per_node suspend_time tasks_per_board tasks_per_core tasks_per_node tasks_per_socket tasks_per_tres threads_per_core time_minimum"),
		blank(zero, "association_id core_spec maximum_switch_wait_time required_switches segment_size sockets_per_board thread_spec"),
		blank(no, "contiguous reboot"),
		blank(list, "gres_detail job_size_str mail_type priority_by_partition profile shared"),
	}
}

func nodeBlanks() []blanks {
	text, number, zero, _, list := blankValues()
	return []blanks{
		blank(text, "burstbuffer_network_address cluster_name gpu_spec instance_id instance_type mcs_label specialized_cpus topology"),
		blank(number, "resume_after tls_cert_last_renewal"),
		blank(zero, "cpu_binding res_cores_per_gpu specialized_cores specialized_memory"),
		blank(list, "cert_flags next_state_after_reboot"),
		blank(object{"average_watts": 0, "base_consumed_energy": 0, "consumed_energy": 0, "current_watts": numberOf(0, false), "previous_consumed_energy": 0, "last_collected": 0}, "energy"),
	}
}
